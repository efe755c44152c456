// Encodes and decodes the catalog's rows in the store: one per object, one for the version, and one
// per dropped index that awaits removal.
//
// Format: docs/formats.md, "Catalog".
#ifndef SQL_ENGINE_CATALOG_RECORDS_CATALOG_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_CATALOG_RECORDS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "sql/engine/catalog/objects/table.h"
#include "storage/key_range.h"

namespace sql {

std::string EncodeObject(const Object& object);
// Leaves out the comments.
std::string EncodeDefinition(const Object& object);
// All decoders here fail with DATA_LOSS for malformed bytes.
absl::StatusOr<std::shared_ptr<Object>> DecodeObject(absl::string_view bytes);
// Also fails for an object of another kind.
absl::StatusOr<Table> DecodeTable(absl::string_view bytes);

// The version of the stored table definitions. This row does not exist before the first change.
struct CatalogVersion {
  uint64_t version = 0;
  runtime::Timestamp in_force_from = runtime::Timestamp::Min();
  // A timestamp at which the previous version was both stored and in force.
  runtime::Timestamp before = runtime::Timestamp::Min();
  // No later version comes into force at or before this timestamp.
  runtime::Timestamp frozen_through = runtime::Timestamp::Min();
};
std::string EncodeVersion(const CatalogVersion& version);
absl::StatusOr<CatalogVersion> DecodeVersion(absl::string_view bytes);

// A dropped index whose entries are still in the store.
struct RemovedIndex {
  // The table's definition before the drop, and its interleaving ancestors, sorted by id.
  std::vector<std::shared_ptr<const Table>> tables;
  TableId table;
  IndexId index;
  // No transaction writes to the index from this timestamp on.
  runtime::Timestamp from;
  uint64_t claim = 0;                // If not 0, the entries are kept while this claim is valid.
  std::optional<TableId> home = {};  // The home of a dropped sequence.
  // If set, the record stands for these keys, which a standby's first cluster has deleted.
  std::optional<storage::KeyRange> keys = {};
};
std::string EncodeRemoved(const RemovedIndex& removed);
absl::StatusOr<RemovedIndex> DecodeRemoved(absl::string_view bytes);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_CATALOG_RECORDS_H_
