#include "sql/engine/define/tables/bucketing.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/define/placements/placements.h"
#include "sql/engine/define/tables/index_methods.h"
#include "sql/engine/define/tables/interleaving.h"
#include "sql/engine/define/tables/partitions.h"
#include "sql/engine/define/tables/rebuilds.h"
#include "sql/engine/define/tables/storage_hints.h"
#include "sql/engine/types/error.h"

namespace sql::define {
namespace {

bool NamesBuckets(const syntax::StorageParameter& parameter) {
  return parameter.name == kBucketsParameter;
}

// Returns 0 if the list lacks the parameter.
absl::StatusOr<uint32_t> ReadBuckets(const std::vector<syntax::StorageParameter>& storage) {
  uint32_t buckets = 0;
  for (const syntax::StorageParameter& parameter : storage) {
    if (!NamesBuckets(parameter)) continue;
    ASSIGN_OR_RETURN(buckets, ReadIntegerParameter(parameter, kBucketsMin, kBucketsMax));
  }
  return buckets;
}

void SetBuckets(uint32_t buckets, Index* index) {
  ResetIndexParameter(kBucketsParameter, index);
  if (buckets > 0) index->parameters.emplace_back(kBucketsParameter, buckets);
}

absl::Status ChangeBuckets(uint32_t buckets, Index* index, Table* table, Editor* editor) {
  if (BucketsOf(*index) != buckets) {
    SetBuckets(buckets, index);
    RETURN_IF_ERROR(CheckBucketsSuit(*index));
    if (table->interleave_in || !InterleavedIn(*editor, table->id).empty())
      RETURN_IF_ERROR(RefuseRowsInBuckets(*table, "interleave_in"));
    if (!table->split_at.empty()) RETURN_IF_ERROR(RefuseRowsInBuckets(*table, "split_at"));
    RebuildIndex(table->id, index->name, editor);
  }
  for (const Table* const partition : PartitionsOf(*editor, *table)) {
    if (std::ranges::count(partition->indexes, index->name, &Index::parent) == 0) continue;
    Table* const below = editor->Edit(partition->id);
    Index& attached = *std::ranges::find(below->indexes, index->name, &Index::parent);
    RETURN_IF_ERROR(ChangeBuckets(buckets, &attached, below, editor));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status TakeBuckets(const Editor& editor, std::vector<syntax::StorageParameter>* storage,
                         Index* index) {
  ASSIGN_OR_RETURN(const uint32_t buckets, ReadBuckets(*storage));
  if (std::erase_if(*storage, NamesBuckets) == 0) return absl::OkStatus();
  SetBuckets(buckets, index);
  return RequireRightToPlace(editor);
}

absl::Status CheckBucketsSuit(const Index& index) {
  if (BucketsOf(index) == 0) return absl::OkStatus();
  if (index.method != IndexMethod::kBtree || index.excludes())
    return NotSupported("buckets with an exclusion constraint or a method other than btree");
  if (index.interleave_depth > 0) return NotSupported("interleave_in with buckets");
  return absl::OkStatus();
}

absl::Status RefuseRowsInBuckets(const Table& table, const char* feature) {
  if (BucketsOf(table.primary()) == 0) return absl::OkStatus();
  return NotSupported(absl::StrCat(feature, " with buckets in the primary key"));
}

absl::Status AlterBuckets(std::vector<syntax::StorageParameter>* storage, bool resets, Index* index,
                          Table* table, Editor* editor) {
  uint32_t buckets = 0;
  if (!resets) {
    ASSIGN_OR_RETURN(buckets, ReadBuckets(*storage));
  }
  if (std::erase_if(*storage, NamesBuckets) == 0) return absl::OkStatus();
  RETURN_IF_ERROR(RequireRightToPlace(*editor));
  return ChangeBuckets(buckets, index, table, editor);
}

}  // namespace sql::define
