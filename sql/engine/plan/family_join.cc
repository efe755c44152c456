#include "sql/engine/plan/family_join.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sql/engine/plan/conditions/term_order.h"

namespace sql {
namespace {

bool ScansWholeFamilies(const ScanPlan& scan, size_t key_columns) {
  const auto is_wide = [&](const KeySpan& span) {
    return !span.whole_key && span.prefix.size() < key_columns;
  };
  return scan.partitions == nullptr && scan.hashed == nullptr &&
         scan.index == &scan.table->primary() && scan.limit == nullptr && scan.keys.empty() &&
         std::ranges::all_of(scan.spans, is_wide) &&
         (scan.filter == nullptr || IsHarmless(scan.filter));
}

// Whether `key` is this column of the primary key, and is compared as the index compares it.
bool IsPrimaryKeyColumn(const ExpressionPtr& key, const ScanPlan& scan, size_t position) {
  const auto* const reference = As<ColumnRef>(key);
  const IndexColumn& column = scan.index->columns[position];
  if (reference == nullptr || scan.columns[reference->slot] != column.column) return false;
  const Type& stored = scan.table->columns[column.column].type;
  const bool as_text = stored.id == TypeId::kVarchar && key->type.id == TypeId::kText;
  return (as_text || SameKind(stored, key->type)) && stored.collation == key->type.collation &&
         !column.by_extent;
}

template <typename JoinPlan>
std::optional<FamilyJoin> MatchFamilyJoin(const JoinPlan& join) {
  FamilyJoin family{.parent = std::get_if<ScanPlan>(&join.left->node),
                    .child = std::get_if<ScanPlan>(&join.right->node),
                    .condition = join.condition};
  if (join.kind != JoinKind::kInner || family.parent == nullptr || family.child == nullptr)
    return std::nullopt;
  // The scan of a materialized WITH query has no table.
  if (family.parent->table == nullptr || family.child->table == nullptr) return std::nullopt;
  family.parent_is_left = family.child->table->interleave_in == family.parent->table->id;
  if (!family.parent_is_left) std::swap(family.parent, family.child);
  const ScanPlan& parent = *family.parent;
  const ScanPlan& child = *family.child;
  if (child.table->interleave_in != parent.table->id) return std::nullopt;
  const size_t count = parent.table->primary().columns.size();
  if (join.left_keys.size() != count || parent.lock != child.lock ||
      !ScansWholeFamilies(parent, count) || !ScansWholeFamilies(child, count)) {
    return std::nullopt;
  }
  const auto& parent_keys = family.parent_is_left ? join.left_keys : join.right_keys;
  const auto& child_keys = family.parent_is_left ? join.right_keys : join.left_keys;
  for (size_t position = 0; position < count; ++position) {
    bool is_equated = false;
    for (size_t i = 0; i < count && !is_equated; ++i) {
      is_equated = IsPrimaryKeyColumn(parent_keys[i], parent, position) &&
                   IsPrimaryKeyColumn(child_keys[i], child, position) &&
                   parent_keys[i]->type.collation == child_keys[i]->type.collation;
    }
    if (!is_equated ||
        parent.index->columns[position].order != child.index->columns[position].order) {
      return std::nullopt;
    }
  }
  return family;
}

}  // namespace

std::optional<FamilyJoin> AsFamilyJoin(const HashJoinPlan& join) { return MatchFamilyJoin(join); }
std::optional<FamilyJoin> AsFamilyJoin(const MergeJoinPlan& join) { return MatchFamilyJoin(join); }

}  // namespace sql
