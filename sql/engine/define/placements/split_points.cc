// Turns WITH (split_at = '(1000), (2000)') into key ranges.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/define/placements/storage_parameters.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"

namespace sql {
namespace {

using storage::KeyRange;

absl::Status Refuse(const Table& table) {
  return SqlError(
      {.sqlstate = sqlstate::kInvalidParameter,
       .message =
           absl::StrCat("invalid value for parameter \"split_at\": \"", table.split_at, "\""),
       .hint = "It is a list of values of the primary key's first columns: '(1000), (2000)'."});
}

// Parses the split points, which have the syntax of a VALUES list.
absl::StatusOr<std::vector<syntax::Expressions>> ReadTuples(const Table& table) {
  absl::StatusOr<std::vector<syntax::Statement>> parsed =
      syntax::Parse(absl::StrCat("VALUES ", table.split_at));
  if (!parsed.ok() || parsed->size() != 1) return Refuse(table);
  auto* const select = std::get_if<syntax::Select>(&parsed->front().node);
  if (select == nullptr || select->values.empty()) return Refuse(table);
  return std::move(select->values);
}

}  // namespace

absl::StatusOr<std::vector<KeyRange>> SplitRanges(const Catalog& catalog, const Table& table) {
  if (table.split_at.empty()) return std::vector<KeyRange>();
  ASSIGN_OR_RETURN(const std::vector<syntax::Expressions> tuples, ReadTuples(table));
  const std::vector<IndexColumn>& key = table.primary().columns;
  const IndexCodec codec(catalog, table, table.primary());
  std::vector<storage::Key> cuts;
  for (const syntax::Expressions& tuple : tuples) {
    if (tuple.size() > key.size()) return Refuse(table);
    Row values;
    for (size_t i = 0; i < tuple.size(); ++i) {
      const auto* const literal = std::get_if<syntax::Literal>(&tuple[i]->node);
      if (literal == nullptr || literal->kind == syntax::Literal::Kind::kNull) return Refuse(table);
      ASSIGN_OR_RETURN(Datum value, FromText(table.columns[key[i].column].type, literal->text, {}));
      values.push_back(std::move(value));
    }
    cuts.push_back(codec.WithPrefix(values).start);
  }
  std::sort(cuts.begin(), cuts.end());
  cuts.erase(std::unique(cuts.begin(), cuts.end()), cuts.end());
  // The first and last ranges extend to the ends of the table, so they cover its other indexes too.
  const KeyRange all = TableRange(table.id);
  std::vector<KeyRange> ranges = {all};
  for (storage::Key& cut : cuts) {
    ranges.back().end = cut;
    ranges.push_back({std::move(cut), all.end});
  }
  return ranges;
}

}  // namespace sql
