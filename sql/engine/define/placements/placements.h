// The changes of the catalog that create, alter, drop and apply named placements.
//
// Each of them edits the initial database, which keeps the placements. So a drop conflicts with a
// concurrent transaction that applies the placement.
#ifndef SQL_ENGINE_DEFINE_PLACEMENTS_PLACEMENTS_H_
#define SQL_ENGINE_DEFINE_PLACEMENTS_PLACEMENTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql {

absl::StatusOr<CatalogChanges> CreatePlacement(const Catalog& catalog,
                                               const NamedPlacement& placement);
// Replaces the placement of the same name.
absl::StatusOr<CatalogChanges> AlterPlacement(const Catalog& catalog,
                                              const NamedPlacement& placement);
// Fails with 2BP01 while the placement is in use.
absl::StatusOr<CatalogChanges> DropPlacement(const Catalog& catalog, const std::string& name);

namespace define {

class Editor;

// The storage parameter of a table or index.
inline constexpr char kPlacementParameter[] = "placement";

// Fails with 42501 if placing and splitting are withheld from the user.
absl::Status RequireRightToPlace(const Editor& editor);
// Checks that an object may be given this name. An empty one means no placement.
absl::Status UsePlacement(const std::string& name, Editor* editor);
// These apply the parameter `placement`, if it is among `written`.
absl::Status PlaceTable(const std::vector<syntax::StorageParameter>& written, Table* table,
                        Editor* editor);
absl::Status PlaceIndex(const std::vector<syntax::StorageParameter>& written, bool primary,
                        Index* index, Editor* editor);
// Whether the parameters of RESET name the placement.
bool ResetsPlacement(const std::vector<syntax::StorageParameter>& written);

}  // namespace define
}  // namespace sql

#endif  // SQL_ENGINE_DEFINE_PLACEMENTS_PLACEMENTS_H_
