// The terms of arrays and jsonb. Each is a hash of one fact about a value:
//
//   array:  it has this element; it is empty
//   jsonb:  this path of object keys leads to this scalar; it has this top-level key
#include <cstdint>
#include <string>
#include <utility>

#include "sql/engine/expression/terms/distinct_list.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/terms/value_terms.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/types/json/jsonb.h"
#include "storage/coding.h"

namespace sql {
namespace {

// The 64-bit FNV-1a hash of a sequence of tagged strings.
class TermHash {
 public:
  TermHash With(char tag, absl::string_view bytes = {}) const {
    TermHash longer = *this;
    longer.Mix('\0');
    longer.Mix(tag);
    for (const char byte : bytes) longer.Mix(byte);
    return longer;
  }
  std::string bytes() const {
    std::string bytes;
    storage::AppendFixed64(value_, &bytes);
    return bytes;
  }

 private:
  void Mix(char byte) { value_ = (value_ ^ static_cast<uint8_t>(byte)) * 0x100000001b3; }

  uint64_t value_ = 0xcbf29ce484222325;
};

// Collects terms of one index column.
class TermList {
 public:
  explicit TermList(size_t column) : root_(TermHash().With(static_cast<char>(column))) {}

  Terms Take() { return terms_.Take(); }

  void AddEmptyArray() { terms_.Add(root_.With('e').bytes()); }
  void AddElements(const Type& type, const Array& array) {
    const Type element_type = ElementTypeOf(type);
    for (const Datum& element : array.elements) {
      if (terms_.interrupted()) return;
      if (!element.is_null()) AddValue(root_, element_type, element);
    }
  }

  void AddKey(absl::string_view key) { terms_.Add(root_.With('k', key).bytes()); }
  // For the operator ?, a top-level string and the strings of a top-level array are keys too.
  void AddKeysOf(Jsonb document) {
    if (document.kind() == JsonKind::kString) AddKey(document.text());
    for (size_t i = 0; i < document.size() && !terms_.interrupted(); ++i) {
      if (document.is_object()) {
        AddKey(document.key(i));
      } else if (document.value(i).kind() == JsonKind::kString) {
        AddKey(document.value(i).text());
      }
    }
  }
  void AddScalarsOf(Jsonb document) { AddScalars(root_, document); }

 private:
  void AddScalars(TermHash path, Jsonb part) {
    if (part.is_scalar()) AddValue(path, kJsonbType, Datum(std::string(part.bytes())));
    for (size_t i = 0; i < part.size() && !terms_.interrupted(); ++i) {
      AddScalars(part.is_object() ? path.With('p', part.key(i)) : path, part.value(i));
    }
  }
  // The key encoding gives equal values, such as 1 and 1.0, the same bytes.
  void AddValue(TermHash path, const Type& type, const Datum& value) {
    storage::KeyBuilder encoded;
    AppendToKey(type, {}, value, &encoded);
    terms_.Add(path.With('v', encoded.key()).bytes());
  }

  const TermHash root_;
  DistinctList<std::string> terms_;
};

template <auto kCombine, bool kOrEmpty = false>
absl::StatusOr<TermQuery> QueryElements(const TermRequest& request) {
  TermList list(request.column);
  list.AddElements(request.type, request.value.array());
  if (kOrEmpty) list.AddEmptyArray();
  return kCombine(request.Each(list.Take()));
}
constexpr IndexSupport::MakeQuery kHasAllElements = QueryElements<TermQuery::AllOf>;
constexpr IndexSupport::MakeQuery kHasAnyElement = QueryElements<TermQuery::AnyOf>;
constexpr IndexSupport::MakeQuery kHasOnlyElements = QueryElements<TermQuery::AnyOf, true>;

absl::StatusOr<TermQuery> QueryScalars(const TermRequest& request) {
  return TermQuery::AllOf(
      request.Each(TermsOfJsonbScalars(request.column, request.type, request.value)));
}

absl::StatusOr<TermQuery> QueryKey(const TermRequest& request) {
  TermList list(request.column);
  list.AddKey(request.value.text());
  return TermQuery::AllOf(request.Each(list.Take()));
}

template <auto kCombine>
absl::StatusOr<TermQuery> QueryKeys(const TermRequest& request) {
  TermList list(request.column);
  for (const Datum& key : request.value.array().elements) {
    if (!key.is_null()) list.AddKey(key.text());
  }
  return kCombine(request.Each(list.Take()));
}

}  // namespace

const IndexSupport kArrayContainsSupport{kElementTerms, kHasAllElements, kHasOnlyElements};
const IndexSupport kArrayContainedSupport{kElementTerms, kHasOnlyElements, kHasAllElements};
const IndexSupport kArraysOverlapSupport{kElementTerms, kHasAnyElement, kHasAnyElement};
const IndexSupport kArraysEqualSupport{kElementTerms, kHasAllElements, kHasAllElements};
const IndexSupport kJsonbContainsSupport{kScalarTerms, QueryScalars};
const IndexSupport kJsonbContainedSupport{kScalarTerms, nullptr, QueryScalars};
const IndexSupport kJsonbKeySupport{kKeyTerms, QueryKey};
const IndexSupport kJsonbAnyKeySupport{kKeyTerms, QueryKeys<TermQuery::AnyOf>};
const IndexSupport kJsonbAllKeysSupport{kKeyTerms, QueryKeys<TermQuery::AllOf>};

Terms TermsOfArray(size_t column, const Type& type, const Datum& value) {
  TermList list(column);
  list.AddElements(type, value.array());
  if (value.array().elements.empty()) list.AddEmptyArray();
  return list.Take();
}

Terms TermsOfJsonbKeys(size_t column, const Type&, const Datum& value) {
  TermList list(column);
  list.AddKeysOf(Jsonb(value.text()));
  return list.Take();
}

Terms TermsOfJsonbScalars(size_t column, const Type&, const Datum& value) {
  TermList list(column);
  list.AddScalarsOf(Jsonb(value.text()));
  return list.Take();
}

}  // namespace sql
