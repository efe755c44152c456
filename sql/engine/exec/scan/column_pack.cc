#include "sql/engine/exec/scan/column_pack.h"

#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/types/text/blanks.h"
#include "sql/engine/types/value_coding.h"
#include "storage/files/field.h"

namespace sql {
namespace {

// Other nodes read these numbers.
enum class PackedForm : uint8_t {
  kNulls = 0,
  kIntegers = 1,  // Zigzag varints.
  kReals = 2,
  kScaled = 3,  // Each has a byte with its scale, and a zigzag varint.
  kTexts = 4,   // Each has its size times two. An odd size is followed by a number of blanks.
  kDatums = 5,
};
constexpr uint8_t kPackHasNulls = 0x80;

absl::Status MalformedPack() { return absl::DataLossError("invalid columns of a scan"); }

PackedForm PackedFormOf(const ColumnValues& values) {
  switch (values.form()) {
    case ColumnValues::Form::kNulls:
      return PackedForm::kNulls;
    case ColumnValues::Form::kIntegers:
      return PackedForm::kIntegers;
    case ColumnValues::Form::kReals:
      return PackedForm::kReals;
    case ColumnValues::Form::kDecimals:
      return PackedForm::kScaled;
    case ColumnValues::Form::kTexts:
      return PackedForm::kTexts;
    default:
      return PackedForm::kDatums;
  }
}

void AppendPackedNumbers(const ColumnValues& values, RowNumbers rows, std::string* out) {
  constexpr size_t kNumberBytesMax = 11;
  const size_t start = out->size();
  out->resize(start + (rows.size() * kNumberBytesMax));
  char* next = out->data() + start;
  const ColumnView<int64_t> numbers = values.integers();
  const bool is_scaled = values.form() == ColumnValues::Form::kDecimals;
  for (const uint32_t row : rows) {
    int64_t number = numbers[row];
    if (is_scaled) {
      const uint8_t scale = values.own_scales()[row];
      if (scale != values.scale()) number /= kPowersOfTen[values.scale() - scale];
      *next++ = static_cast<char>(scale);
    }
    next = storage::WriteVarint(storage::ToZigzag(number), next);
  }
  out->resize(static_cast<size_t>(next - out->data()));
}

void AppendPackedText(absl::string_view text, std::string* out) {
  const absl::string_view kept = WithoutBlanks(text);
  const size_t blanks = text.size() - kept.size();
  storage::AppendVarint((2 * kept.size()) + (blanks > 0 ? 1 : 0), out);
  if (blanks > 0) storage::AppendVarint(blanks, out);
  out->append(kept.data(), kept.size());
}

void AppendPackedColumn(const ColumnValues& values, RowNumbers rows, std::string* out) {
  const PackedForm form = PackedFormOf(values);
  const bool has_nulls = values.has_nulls() && form != PackedForm::kNulls;
  out->push_back(static_cast<char>(static_cast<uint8_t>(form) | (has_nulls ? kPackHasNulls : 0)));
  Selection present;
  if (has_nulls) {
    std::string bitmap((rows.size() + 7) / 8, '\0');
    for (size_t i = 0; i < rows.size(); ++i) {
      if (values.is_null(rows[i])) {
        bitmap[i / 8] = static_cast<char>(bitmap[i / 8] | 1 << (i % 8));
      } else {
        present.push_back(rows[i]);
      }
    }
    storage::AppendBytes(bitmap, out);
    rows = present;
  }
  if (form == PackedForm::kNulls) return;
  if (form == PackedForm::kIntegers || form == PackedForm::kScaled)
    return AppendPackedNumbers(values, rows, out);
  Datum spare;
  for (const uint32_t row : rows) {
    if (form == PackedForm::kReals) {
      storage::AppendFixed64(std::bit_cast<uint64_t>(values.reals()[row]), out);
    } else if (form == PackedForm::kTexts) {
      AppendPackedText(values.texts()[row], out);
    } else {
      AppendDatum(values.At(row, &spare), out);
    }
  }
}

absl::Status TakePackedValue(PackedForm form, storage::Decoder* in, ColumnBuilder* builder) {
  if (form == PackedForm::kIntegers) {
    builder->AddInteger(storage::FromZigzag(in->TakeVarint()));
  } else if (form == PackedForm::kReals) {
    builder->AddReal(std::bit_cast<double>(in->TakeFixed64()));
  } else if (form == PackedForm::kScaled) {
    const int scale = in->TakeByte();
    builder->AddScaled(storage::FromZigzag(in->TakeVarint()), scale);
  } else if (form == PackedForm::kTexts) {
    const uint64_t twice = in->TakeVarint();
    const uint64_t blanks = twice % 2 == 1 ? in->TakeVarint() : 0;
    const absl::string_view rest = in->rest();
    if (in->failed() || twice / 2 > rest.size() || blanks > ColumnValues::kTextBytesMax)
      return MalformedPack();
    builder->AddText(rest.substr(0, twice / 2), blanks);
    *in = storage::Decoder(rest.substr(twice / 2));
  } else {
    ASSIGN_OR_RETURN(const Datum value, TakeDatum(in));
    builder->Add(value);
  }
  return in->failed() ? MalformedPack() : absl::OkStatus();
}

absl::StatusOr<ColumnValues> TakePackedColumn(size_t rows, storage::Decoder* in) {
  const uint8_t head = in->TakeByte();
  const bool has_nulls = (head & kPackHasNulls) != 0;
  const auto form = static_cast<PackedForm>(head & ~kPackHasNulls);
  const absl::string_view bitmap = has_nulls ? in->TakeBytes() : "";
  if (in->failed() || form > PackedForm::kDatums || (has_nulls && bitmap.size() != (rows + 7) / 8))
    return MalformedPack();
  if (form == PackedForm::kNulls) return ColumnValues::OfConstant(Datum(), rows);
  ColumnBuilder builder(rows);
  for (size_t i = 0; i < rows; ++i) {
    if (has_nulls && (bitmap[i / 8] >> (i % 8) & 1) != 0) {
      builder.AddNulls(1);
    } else {
      RETURN_IF_ERROR(TakePackedValue(form, in, &builder));
    }
  }
  return builder.Finish();
}

}  // namespace

void AppendColumns(const ColumnBatch& batch, std::string* out) {
  storage::AppendVarint(batch.selected.size(), out);
  storage::AppendVarint(batch.columns.size(), out);
  for (const ColumnValuesPtr& column : batch.columns)
    AppendPackedColumn(*column, batch.selected, out);
}

absl::StatusOr<ColumnBatch> TakeColumns(storage::Decoder* in) {
  const uint64_t rows = in->TakeVarint();
  const uint64_t width = in->TakeVarint();
  if (in->failed() || rows > kPackedRowsMax || width > in->rest().size()) return MalformedPack();
  std::vector<ColumnValuesPtr> columns(width);
  for (ColumnValuesPtr& column : columns) {
    ASSIGN_OR_RETURN(ColumnValues values, TakePackedColumn(rows, in));
    column = ShareColumn(std::move(values));
  }
  return ColumnBatch::Of(std::move(columns), rows);
}

}  // namespace sql
