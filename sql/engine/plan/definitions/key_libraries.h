// Compares the libraries that have made the keys of an index with those of this node.
//
// An index is *outdated* on a node that would make other keys from the same rows. That node must
// neither search it nor write it. It may still scan a primary index as a whole, in no order. The
// manual is docs/operate/checking.md.
#ifndef SQL_ENGINE_PLAN_DEFINITIONS_KEY_LIBRARIES_H_
#define SQL_ENGINE_PLAN_DEFINITIONS_KEY_LIBRARIES_H_

#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

// Whether a library encodes one of the key columns. Only then can a primary index be outdated.
bool HasLibraryKeys(const Table& table, const Index& index);
// Returns Index::libraries for entries that this node makes. `catalog` has the table's database as
// its scope. An expression that does not bind adds nothing.
std::vector<KeyLibrary> CurrentLibrariesOf(const Catalog& catalog, const Table& table,
                                           const Index& index);

// Returns the record that makes an index outdated on all nodes, after a restore could not build it.
KeyLibrary MarkOfUnbuiltIndex();

// Entries hold their row's key, so all indexes are outdated if the primary index is.
bool IsOutdated(const Table& table, const Index& index);
// Fails with 55000 if the index is outdated.
absl::Status CheckKeysAreCurrent(const Table& table, const Index& index);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_DEFINITIONS_KEY_LIBRARIES_H_
