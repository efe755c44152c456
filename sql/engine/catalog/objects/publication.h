// Publication: a set of tables whose changes a stream sends (docs/develop/changes.md).
//
// The tables that a publication names one by one record that themselves, in a Listing (table.h).
#ifndef SQL_ENGINE_CATALOG_OBJECTS_PUBLICATION_H_
#define SQL_ENGINE_CATALOG_OBJECTS_PUBLICATION_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "sql/engine/catalog/catalog.h"

namespace sql {

struct Publication : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kPublication; }

  // The bits are stored.
  enum Action : uint8_t { kInsert = 1, kUpdate = 2, kDelete = 4, kTruncate = 8 };

  uint32_t actions = kInsert | kUpdate | kDelete | kTruncate;
  bool all_tables = false;
  bool via_root = false;  // Partitions appear under the name of their topmost published ancestor.
  std::set<std::string> schemas = {};
};

// These two look in the catalog's database.
std::vector<const Publication*> PublicationsOf(const Catalog& catalog);
const Publication* FindPublication(const Catalog& catalog, const std::string& name);

// Whether the object is a permanent table of a user.
bool IsPublishable(const Table& table);
// Returns null unless the publication names the table.
const Listing* FindListing(const Publication& publication, const Table& table);

// How a publication shows the rows of one table.
struct PublishedAs {
  const Table* table = nullptr;        // Itself or an ancestor. Null if the rows are not published.
  std::vector<size_t> columns = {};    // Positions in `table`.
  const Definition* filter = nullptr;  // Null if all rows pass.
};
PublishedAs HowPublished(const Catalog& catalog, const Publication& publication,
                         const Table& table);

// Returns the index whose columns identify a row to subscribers, or null if all columns do.
const Index* ReplicaIdentityIndex(const Table& table);
// Whether all published columns identify a row, because there is no such index among them.
bool NeedsFullIdentity(const PublishedAs& as);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_PUBLICATION_H_
