#include "sql/rows/inverted_codec.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "sql/catalog/key_space.h"
#include "sql/rows/key_datum.h"
#include "sql/types/json/jsonb.h"
#include "sql/types/type_definition.h"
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
  uint64_t value() const { return value_; }

 private:
  void Mix(char byte) { value_ = (value_ ^ static_cast<uint8_t>(byte)) * 0x100000001b3; }

  uint64_t value_ = 0xcbf29ce484222325;
};

// Collects terms of one index column.
class TermList {
 public:
  TermList(size_t column, std::vector<uint64_t>* terms)
      : root_(TermHash().With(static_cast<char>(column))), terms_(*terms) {}

  void AddEmptyArray() { terms_.push_back(root_.With('e').value()); }
  void AddElements(const Type& type, const Array& array) {
    const Type element_type = ElementTypeOf(type);
    for (const Datum& element : array.elements) {
      if (!element.is_null()) AddValue(root_, element_type, element);
    }
  }

  void AddKey(absl::string_view key) { terms_.push_back(root_.With('k', key).value()); }
  // For the operator ?, a top-level string and the strings of a top-level array are keys too.
  void AddKeysOf(Jsonb document) {
    if (document.kind() == JsonKind::kString) AddKey(document.text());
    for (size_t i = 0; i < document.size(); ++i) {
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
    for (size_t i = 0; i < part.size(); ++i) {
      AddScalars(part.is_object() ? path.With('p', part.key(i)) : path, part.value(i));
    }
  }
  // The key encoding gives equal values, such as 1 and 1.0, the same bytes.
  void AddValue(TermHash path, const Type& type, const Datum& value) {
    storage::KeyBuilder encoded;
    AppendToKey(type, {}, value, &encoded);
    terms_.push_back(path.With('v', encoded.key()).value());
  }

  const TermHash root_;
  std::vector<uint64_t>& terms_;
};

std::vector<storage::Key> PostingPrefixes(const storage::Key& index,
                                          const std::vector<uint64_t>& terms) {
  std::vector<storage::Key> prefixes(terms.size(), index);
  for (size_t i = 0; i < terms.size(); ++i) storage::AppendFixed64(terms[i], &prefixes[i]);
  std::ranges::sort(prefixes);
  prefixes.erase(std::unique(prefixes.begin(), prefixes.end()), prefixes.end());
  return prefixes;
}

}  // namespace

std::vector<storage::Key> InvertedCodec::KeysOf(const Row& row, absl::string_view row_key) const {
  std::vector<uint64_t> terms;
  for (size_t i = 0; i < index_.columns.size(); ++i) {
    const IndexColumn& column = index_.columns[i];
    const Datum& value = row[column.column];
    if (value.is_null()) continue;
    TermList list(i, &terms);
    if (const Type type = BaseTypeOf(table_.columns[column.column].type); type.array) {
      list.AddElements(type, value.array());
      if (value.array().elements.empty()) list.AddEmptyArray();
    } else {
      list.AddScalarsOf(Jsonb(value.text()));
      if (column.operator_class != "jsonb_path_ops") list.AddKeysOf(Jsonb(value.text()));
    }
  }
  std::vector<storage::Key> keys = PostingPrefixes(IndexPrefix(table_.id, index_.id), terms);
  for (storage::Key& key : keys) key.append(row_key.data(), row_key.size());
  return keys;
}

std::optional<InvertedCodec::Search> InvertedCodec::SearchFor(size_t column,
                                                              absl::string_view operator_name,
                                                              const Datum& value) const {
  if (value.is_null()) return Search();
  std::vector<uint64_t> terms;
  TermList list(column, &terms);
  const Type type = BaseTypeOf(table_.columns[index_.columns[column].column].type);
  if (type.array) {
    list.AddElements(type, value.array());
    if (operator_name == "<@") list.AddEmptyArray();
  } else if (operator_name == "@>") {
    list.AddScalarsOf(Jsonb(value.text()));
  } else if (operator_name == "?") {
    list.AddKey(value.text());
  } else {
    for (const Datum& key : value.array().elements) {
      if (!key.is_null()) list.AddKey(key.text());
    }
  }
  const bool intersect = operator_name == "@>" || operator_name == "=" || operator_name == "?&";
  if (intersect && terms.empty()) return std::nullopt;
  return Search{PostingPrefixes(IndexPrefix(table_.id, index_.id), terms), intersect};
}

}  // namespace sql
