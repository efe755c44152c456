#include "sql/engine/rows/key_names.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/rows/bucket_keys.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/types/format.h"
#include "storage/key_encoding.h"

namespace sql {
namespace {

using storage::Key;
using storage::KeyRange;

constexpr size_t kTableIdBytes = 4;

// The decodable part of a key. The bound of a range may stop in the middle of a value.
struct KeyParts {
  std::string owner;  // The table or index, such as "accounts" or "index accounts_name_idx".
  std::vector<std::string> values = {};
  bool exact = true;  // True if the whole key was decoded.

  std::string Values() const { return absl::StrCat("(", absl::StrJoin(values, ", "), ")"); }
  std::string Text() const { return values.empty() ? owner : absl::StrCat(owner, " ", Values()); }
};

std::string WriteValue(const Type& type, const Datum& value) {
  if (value.is_null()) return "null";
  const std::string text = ToText(type, value, {});
  const bool plain = type.id == TypeId::kBoolean || IsNumber(type.id);
  return plain ? text : absl::StrCat("'", text, "'");
}

TableId TableOf(absl::string_view key) {
  uint64_t id = 0;
  for (size_t i = 0; i < kTableIdBytes; ++i) {
    id = id << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0);
  }
  return TableId(id);
}

// Consumes an index prefix from `*key` and returns that index, or null if none matches.
const Index* TakeIndex(const Table& table, absl::string_view* key) {
  for (const Index& index : table.indexes) {
    if (absl::ConsumePrefix(key, IndexPrefix(table.id, index.id))) return &index;
  }
  return nullptr;
}

// Decodes the index's columns from `first` on. Returns false if the key ends early.
bool TakeValues(const Table& table, const Index& index, size_t first, absl::string_view* key,
                KeyParts* parts) {
  if (BucketsOf(index) > 0 && !key->empty()) {
    const std::optional<uint32_t> bucket = TakeBucket(key);
    parts->exact = bucket.has_value();
    if (!bucket) return false;
    parts->values.push_back(absl::StrCat("bucket ", *bucket));
  }
  storage::KeyReader reader(*key);
  for (size_t i = first; i < index.columns.size(); ++i) {
    if (reader.at_end() || index.columns[i].by_extent) return false;
    const Type& type = table.columns[index.columns[i].column].type;
    const absl::StatusOr<Datum> value = TakeFromKey(type, index.columns[i].order, &reader);
    parts->exact = value.ok();
    if (!value.ok()) return false;
    parts->values.push_back(WriteValue(type, *value));
  }
  *key = reader.rest();
  return true;
}

KeyParts Read(const Catalog& catalog, absl::string_view key) {
  const TableId id = TableOf(key);
  if (id == TableId(0)) return {.owner = "the system's rows"};
  const Table* table = catalog.FindTable(id);
  if (const Object* const database = catalog.FindDatabase(id)) return {.owner = database->name};
  if (table == nullptr) return {.owner = absl::StrCat("table ", id.value())};
  KeyParts parts{.owner = table->name};
  if (const Key marks = SharedMarksOf(TableRange(id).start); absl::StartsWith(key, marks)) {
    parts = Read(catalog, key.substr(marks.size() - kTableIdBytes));
    parts.owner = "the lock marks of " + parts.owner;
    return parts;
  }
  size_t first = 0;
  // The key of an interleaved row continues after the key of its parent.
  while (table != nullptr) {
    const Index* const index = TakeIndex(*table, &key);
    if (index == nullptr) break;
    const bool is_row = index == &table->primary();
    parts.owner = is_row ? table->name : absl::StrCat("index ", index->name);
    if (index->inverted) break;  // Its terms are hashes.
    if (!TakeValues(*table, *index, first, &key, &parts) || !is_row || key.empty()) break;
    first = index->columns.size();
    table = catalog.FindTable(TableOf(key));
  }
  return parts;
}

// Decodes the last value before the end of a range. The end key is that value's key plus one, so it
// cannot be decoded directly.
std::optional<KeyParts> ReadLastBefore(const Catalog& catalog, Key key) {
  constexpr int kBytesLost = 7;  // Adding one drops at most this many trailing 0xff bytes.
  if (key.empty() || key.back() == '\0') return std::nullopt;
  key.back() = static_cast<char>(key.back() - 1);
  for (int i = 0; i <= kBytesLost; ++i) {
    KeyParts parts = Read(catalog, key);
    if (parts.exact && !parts.values.empty()) return parts;
    key.push_back('\xff');
  }
  return std::nullopt;
}

// Returns text like " from (10)", or "" if the range starts at the start of the table.
std::string From(const Catalog& catalog, const Key& start) {
  const KeyParts parts = Read(catalog, start);
  if (parts.exact) return parts.values.empty() ? "" : absl::StrCat(" from ", parts.Values());
  const std::optional<KeyParts> before = ReadLastBefore(catalog, start);
  return before.has_value() ? absl::StrCat(" after ", before->Values()) : "";
}

// Returns text like " to before (20)", or "" if the range extends to the end of `owner`.
std::string To(const Catalog& catalog, const std::string& owner, const Key& end) {
  KeyParts parts = Read(catalog, end);
  if (parts.owner != owner) return "";
  // Nulls sort last, so a range without an upper bound ends at the first null.
  if (parts.exact && !parts.values.empty() && parts.values.back() == "null") {
    parts.values.pop_back();
    return parts.values.empty() ? "" : absl::StrCat(" to ", parts.Values());
  }
  if (parts.exact) return parts.values.empty() ? "" : absl::StrCat(" to before ", parts.Values());
  const std::optional<KeyParts> last = ReadLastBefore(catalog, end);
  return last.has_value() ? absl::StrCat(" to ", last->Values()) : "";
}

// Takes a key in quotes from the front of `*text`.
std::optional<Key> TakeQuoted(absl::string_view* text) {
  if (!absl::StartsWith(*text, "\"")) return std::nullopt;
  size_t end = 1;
  while (end < text->size() && (*text)[end] != '"') end += (*text)[end] == '\\' ? 2 : 1;
  std::string key;
  if (end >= text->size() || !absl::CUnescape(text->substr(1, end - 1), &key)) return std::nullopt;
  text->remove_prefix(end + 1);
  return key;
}

// Consumes a key or a range in the format of txn::PrintKeys() from the front of `*text`.
std::optional<KeyRange> TakeKeys(absl::string_view* text) {
  absl::string_view rest = *text;
  const bool is_point = absl::ConsumePrefix(&rest, "key ");
  if (!is_point && !absl::ConsumePrefix(&rest, "the keys from ")) return std::nullopt;
  std::optional<Key> start = TakeQuoted(&rest);
  if (!start.has_value()) return std::nullopt;
  KeyRange range{.start = *std::move(start), .end = {}};
  if (is_point) {
    range.end = storage::KeyAfter(range.start);
  } else if (absl::ConsumePrefix(&rest, " to before ")) {
    std::optional<Key> end = TakeQuoted(&rest);
    if (!end.has_value()) return std::nullopt;
    range.end = *std::move(end);
  }
  *text = rest;
  return range;
}

}  // namespace

std::string NameKey(const Catalog& catalog, absl::string_view key) {
  return Read(catalog, key).Text();
}

std::string NameKeys(const Catalog& catalog, const KeyRange& range) {
  const KeyParts start = Read(catalog, range.start);
  const bool is_one = range.end == storage::KeyAfter(range.start) ||
                      (start.exact && range.end == storage::PrefixRange(range.start).end);
  if (is_one && !start.values.empty()) return start.Text();
  const std::string bounds =
      absl::StrCat(From(catalog, range.start), To(catalog, start.owner, range.end));
  return bounds.empty() ? absl::StrCat("all of ", start.owner) : absl::StrCat(start.owner, bounds);
}

std::string NameTablesIn(const Catalog& catalog, const KeyRange& range) {
  constexpr size_t kNamesMax = 3;
  std::vector<std::string> names;
  if (TableOf(range.start) == TableId(0)) names.emplace_back("the system's rows");
  size_t others = 0;
  for (const Table* table : catalog.tables()) {
    const KeyRange all = TableRange(table->id);
    const KeyRange part{.start = std::max(range.start, all.start),
                        .end = range.end.empty() ? all.end : std::min(range.end, all.end)};
    if (table->interleave_in || part.end <= part.start) continue;
    if (names.size() == kNamesMax) {
      ++others;
    } else {
      names.emplace_back(absl::StripPrefix(NameKeys(catalog, part), "all of "));
    }
  }
  if (others > 0) names.push_back(absl::StrCat("and ", others, " more"));
  return names.empty() ? "keys of a dropped or uncommitted table" : absl::StrJoin(names, ", ");
}

std::string NameKeysIn(const Catalog& catalog, absl::string_view sentence, bool with_values) {
  std::string named;
  while (!sentence.empty()) {
    if (const std::optional<KeyRange> range = TakeKeys(&sentence)) {
      const TableId table = TableOf(range->start);
      const bool in_one_table = catalog.Find(table) != nullptr && !range->end.empty() &&
                                range->end <= TableRange(table).end;
      if (!with_values) {
        named += NameTablesIn(catalog, TableRange(table));
      } else {
        named += in_one_table ? NameKeys(catalog, *range) : NameTablesIn(catalog, *range);
      }
    } else {
      named.push_back(sentence.front());
      sentence.remove_prefix(1);
    }
  }
  return named;
}

}  // namespace sql
