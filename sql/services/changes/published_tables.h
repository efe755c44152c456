// PublishedTables: the tables that a stream sends under one version of the catalog, and how.
//
// Owner: a ChangeReader. It is immutable, and keeps its catalog alive.
#ifndef SQL_SERVICES_CHANGES_PUBLISHED_TABLES_H_
#define SQL_SERVICES_CHANGES_PUBLISHED_TABLES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/publication.h"
#include "sql/engine/exec/stream_events.h"
#include "sql/engine/exec/write/index_rows.h"
#include "sql/engine/rows/row_codec.h"

namespace sql::changes {

// Its rows have all columns of `stored`.
struct PublishedTable {
  struct Field {
    const Column* column;
    size_t position;  // In a row.
    bool is_key;      // It is part of the replica identity.
  };
  // What one publication lets pass.
  struct Rule {
    uint32_t actions;
    ExpressionPtr filter;  // It reads a row of `shown`. Null passes all rows.
  };
  struct UniqueIndex {
    IndexCodec codec;
    IndexRows rows;
    const Index* definition = nullptr;
    // A key across partitions has its origin's codec here. It encodes a value alike for all leaves.
    std::optional<IndexCodec> shared = {};
  };

  const Table* stored;
  const Table* shown;  // Differs for a partition that is published through an ancestor.
  IndexCodec codec;
  std::vector<Field> fields = {};
  bool full_identity = false;
  std::vector<Rule> rules = {};
  std::vector<UniqueIndex> unique = {};  // Without the primary index.
  bool shares_keys = false;              // A unique index has peers in other partitions.
  // The exclusion constraints, and the unique indexes whose keys only a routine can compute.
  std::vector<UniqueIndex> exclusive = {};

  // Returns nullopt if there is no value, or if the key belongs to an interleaved table.
  absl::StatusOr<std::optional<Row>> Decode(const storage::Key& key,
                                            const std::optional<std::string>& value) const;
  bool Publishes(Publication::Action action) const;
  absl::StatusOr<bool> Passes(Publication::Action action, const Row& row,
                              const SessionFacts* session) const;
  // Returns a text that is equal for two rows if a subscriber sees the same values in them.
  std::string Fingerprint(const Row& row, bool only_key) const;
};

// One row's change by one transaction. An insert has no `before`, and a delete no `after`. A
// message takes a place among the changes, and has only `message`.
struct RowChange {
  const PublishedTable* table = nullptr;
  std::optional<Row> before = {};
  std::optional<Row> after = {};
  std::optional<LogicalMessage> message = {};

  Publication::Action action() const {
    if (!before) return Publication::kInsert;
    return after ? Publication::kUpdate : Publication::kDelete;
  }
  // Whether a subscriber needs values of `before` to find the row.
  bool NeedsOldKey() const {
    return before && (!after || table->full_identity ||
                      table->Fingerprint(*before, true) != table->Fingerprint(*after, true));
  }
};

class PublishedTables {
 public:
  // No `publications` means all tables of the database. One that does not exist adds none.
  static absl::StatusOr<std::shared_ptr<const PublishedTables>> Make(
      const Catalog& catalog, ObjectId database, const std::vector<std::string>& publications,
      const SessionFacts* session);
  PublishedTables(const Catalog& catalog, ObjectId database)
      : catalog_(catalog, {.database = database}) {}

  const Catalog& catalog() const { return catalog_; }
  const std::map<TableId, PublishedTable>& all() const { return tables_; }
  // The keys of the tables' rows, and of the marks of their passing rows. A range may be repeated.
  std::vector<storage::KeyRange> Ranges() const;
  // Returns the tables whose range contains the key. Interleaved tables share one.
  std::vector<const PublishedTable*> Holding(const storage::Key& key) const;

 private:
  absl::Status Add(const Table& table, const std::vector<const Publication*>& publications,
                   const SessionFacts* session);

  const Catalog catalog_;
  std::map<TableId, PublishedTable> tables_;
  std::map<storage::Key, std::vector<const PublishedTable*>> by_prefix_;
};

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_PUBLISHED_TABLES_H_
