// Lists the groups that a database has records of. Internal to storage/. Blocks on the disk.
#ifndef STORAGE_STORE_STORED_GROUPS_H_
#define STORAGE_STORE_STORED_GROUPS_H_

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/store/database.h"
#include "storage/store/store.h"

namespace storage {

// The result is sorted by id.
absl::StatusOr<std::vector<StoredGroup>> ReadGroups(const std::shared_ptr<Database>& database);

}  // namespace storage

#endif  // STORAGE_STORE_STORED_GROUPS_H_
