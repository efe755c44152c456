// The terms of arrays and jsonb. Each is a hash of one fact about a value:
//
//   array:  it has this element; it is empty
//   jsonb:  this path of object keys leads to this scalar; it has this top-level key
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/terms/distinct_list.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/terms/value_terms.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/types/json/jsonb.h"
#include "sql/engine/types/json/jsonpath.h"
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
  void AddScalarsOf(Jsonb document, absl::Span<const std::string> keys = {}) {
    TermHash path = root_;
    for (const std::string& key : keys) path = path.With('p', key);
    AddScalars(path, document);
  }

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

// Finds the scalars that a JSON path compares for equality. The terms of a document leave its
// arrays out, so they are the same in the lax and in the strict mode.
class PathSearch {
 public:
  using Keys = std::optional<std::vector<std::string>>;  // From the root, if they are known.

  explicit PathSearch(const TermRequest* request) : request_(*request) {}

  // Holds if the predicate is true. `current` leads to the item that @ stands for.
  TermQuery Test(const PathNode& node, const Keys& current) const {
    if (!node.steps.empty()) return {};
    if (node.kind == Kind::kExists) return Find(node.operands[0], current);
    if (node.kind == Kind::kLogical) {
      return (node.text == "||" ? TermQuery::AnyOf : TermQuery::AllOf)(
          {Test(node.operands[0], current), Test(node.operands[1], current)});
    }
    if (node.kind != Kind::kComparison || node.text != "==") return {};
    for (const size_t side : {0, 1}) {
      const PathNode& value = node.operands[side];
      if (value.kind == Kind::kLiteral && value.steps.empty())
        return Find(node.operands[1 - side], current, &value);
    }
    return {};
  }

  // Holds if the expression yields an item. If `literal` is given, the item equals it.
  TermQuery Find(const PathNode& node, Keys keys, const PathNode* literal = nullptr) const {
    if (node.kind == Kind::kRoot) keys.emplace();
    if (node.kind != Kind::kRoot && node.kind != Kind::kCurrent) return {};
    std::vector<TermQuery> parts;
    for (const PathNode& step : node.steps) {
      if (step.kind == Kind::kFilter) {
        parts.push_back(Test(step.operands[0], keys));
      } else if (step.kind == Kind::kMember && keys) {
        keys->push_back(step.text);
      } else if (step.kind != Kind::kAnyElement && step.kind != Kind::kElements) {
        keys.reset();
      }
    }
    if (literal != nullptr && keys) {
      TermList list(request_.column);
      list.AddScalarsOf(Jsonb(literal->text), *keys);
      parts.push_back(TermQuery::AllOf(request_.Each(list.Take())));
    }
    return TermQuery::AllOf(std::move(parts));
  }

 private:
  using Kind = PathNode::Kind;

  const TermRequest& request_;
};

template <bool kIsPredicate>
absl::StatusOr<TermQuery> QueryJsonPath(const TermRequest& request) {
  ASSIGN_OR_RETURN(const JsonPath path, ParseJsonPath(request.value.text()));
  const PathSearch search(&request);
  return kIsPredicate ? search.Test(path.root, std::nullopt) : search.Find(path.root, std::nullopt);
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
const IndexSupport kJsonbPathExistsSupport{kScalarTerms, QueryJsonPath<false>};
const IndexSupport kJsonbPathMatchSupport{kScalarTerms, QueryJsonPath<true>};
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
