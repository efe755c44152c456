#include "sql/engine/types/binary_format.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

constexpr char kTextVersion = 1;

void AppendArray(const Type& type, const Array& array, std::string* out) {
  const Type element = ElementTypeOf(type);
  const auto is_null = [](const Datum& value) { return value.is_null(); };
  const bool has_nulls = std::any_of(array.elements.begin(), array.elements.end(), is_null);
  const ArrayShape shape = ShapeOf(array);
  AppendBigEndian(static_cast<int32_t>(shape.size()), out);
  AppendBigEndian(int32_t{has_nulls}, out);
  AppendBigEndian(OidOf(element), out);
  for (const ArrayDimension& dimension : shape) {
    AppendBigEndian(dimension.length, out);
    AppendBigEndian(IsVector(type) ? 0 : dimension.lower, out);
  }
  for (const Datum& value : array.elements) AppendSized(element, value, out);
}

absl::StatusOr<Array> ReadArray(const Type& type, BinaryReader* in) {
  const Type element = ElementTypeOf(type);
  ASSIGN_OR_RETURN(const int32_t dimensions, in->Read<int32_t>());
  ASSIGN_OR_RETURN(const int32_t has_nulls, in->Read<int32_t>());
  ASSIGN_OR_RETURN(const uint32_t oid, in->Read<uint32_t>());
  if (has_nulls != 0 && has_nulls != 1) return InvalidBinary("invalid array flags");
  if (oid != OidOf(element) && !element.definition) {
    return SqlError(
        sqlstate::kDatatypeMismatch,
        absl::StrCat("binary data has array element type ", oid, " instead of expected ",
                     OidOf(element), " (", TypeName(element), ")"));
  }
  if (dimensions < 0)
    return InvalidBinary(absl::StrCat("invalid number of dimensions: ", dimensions));
  RETURN_IF_ERROR(CheckDimensionCount(static_cast<size_t>(dimensions)));
  ArrayShape shape(static_cast<size_t>(dimensions));
  for (ArrayDimension& dimension : shape) {
    ASSIGN_OR_RETURN(dimension.length, in->Read<int32_t>());
    ASSIGN_OR_RETURN(const int32_t lower, in->Read<int32_t>());
    dimension.lower = IsVector(type) ? 0 : lower;
  }
  ASSIGN_OR_RETURN(const size_t count, ElementCountOf(shape));
  ArrayBuilder array;
  for (size_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(Datum value, ReadSized(element, in));
    RETURN_IF_ERROR(array.Add(std::move(value)));
  }
  return Reshaped(array.Finish(), std::move(shape));
}

}  // namespace

void AppendSized(const Type& type, const Datum& value, std::string* out) {
  if (value.is_null()) return AppendBigEndian(int32_t{-1}, out);
  const std::string bytes = ToBinary(type, value);
  AppendBigEndian(static_cast<int32_t>(bytes.size()), out);
  out->append(bytes);
}

absl::StatusOr<Datum> ReadSized(const Type& type, BinaryReader* in) {
  ASSIGN_OR_RETURN(const int32_t length, in->Read<int32_t>());
  if (length < 0) return Datum();
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(static_cast<size_t>(length)));
  return FromBinary(type, bytes);
}

void SendHeldBytes(const Type& /*type*/, const Datum& value, std::string* out) {
  out->append(value.text());
}

void SendText(const Type& type, const Datum& value, std::string* out) {
  AppendText(type, value, {}, out);
}

absl::StatusOr<Datum> ReceiveText(const Type& type, BinaryReader* in) {
  return FromText(type, in->ReadRest(), {});
}

void SendVersionedText(const Type& type, const Datum& value, std::string* out) {
  out->push_back(kTextVersion);
  SendText(type, value, out);
}

absl::StatusOr<Datum> ReceiveVersionedText(const Type& type, BinaryReader* in) {
  ASSIGN_OR_RETURN(const int version, in->Read<uint8_t>());
  if (version == kTextVersion) return ReceiveText(type, in);
  return InvalidBinary(
      absl::StrCat("unsupported ", ShortTypeName(type.id), " version number ", version));
}

void AppendBinary(const Type& type, const Datum& value, std::string* out) {
  if (type.array) return AppendArray(type, value.array(), out);
  RecordOf(type.id).binary.append(type, value, out);
}

std::string ToBinary(const Type& type, const Datum& value) {
  std::string bytes;
  AppendBinary(type, value, &bytes);
  return bytes;
}

absl::StatusOr<Datum> FromBinary(const Type& type, absl::string_view bytes) {
  BinaryReader reader(bytes);
  ASSIGN_OR_RETURN(Datum value, type.array ? DatumOrError(ReadArray(type, &reader))
                                           : RecordOf(type.id).binary.read(type, &reader));
  if (reader.left() != 0) return InvalidBinary("incorrect binary data format");
  return value;
}

}  // namespace sql
