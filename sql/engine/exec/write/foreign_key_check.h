// Checks foreign keys and deferrable unique constraints against the rows that a transaction sees.
//
// A foreign key is violated for a key that has a child row and no parent row. A check locks the
// existence of the parent's index entry, so others may update the parent but not delete it or
// change its key. A search for children locks the range in which they would be.
#ifndef SQL_ENGINE_EXEC_WRITE_FOREIGN_KEY_CHECK_H_
#define SQL_ENGINE_EXEC_WRITE_FOREIGN_KEY_CHECK_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/transaction_links.h"
#include "sql/engine/plan/definitions/table_rules.h"
#include "sql/engine/rows/row_codec.h"

namespace sql {

// Everything that it points to must outlive the check.
struct CheckContext {
  RowAccess* rows = nullptr;
  const Catalog* catalog = nullptr;
  const FormatOptions* format = nullptr;
  // These three are set during a statement.
  const SessionFacts* session = nullptr;
  MemoryBudget* memory = nullptr;
  TransactionLinks links = {};
};

// The table whose change put a foreign key in doubt. It decides the text of the error.
enum class ChangedSide : uint8_t { kChild, kParent };

// Finds where the parents of a foreign key have their entries in the referenced index.
class ParentEntries {
 public:
  // Both arguments must outlive this object.
  ParentEntries(const Catalog* catalog, const BoundReference* reference)
      : catalog_(*catalog), reference_(*reference) {}

  // Returns nullopt if the referenced table has no partition for the key.
  std::optional<txn::Key> Of(const Row& key);

 private:
  const Catalog& catalog_;
  const BoundReference& reference_;
  std::optional<size_t> leaf_;  // The partition that `codec_` is for.
  std::optional<IndexCodec> codec_;
};

// Returns the key of a child row, or nullopt if its nulls exempt it. Fails with 23503 if MATCH FULL
// forbids them.
absl::StatusOr<std::optional<Row>> ChildKeyOf(const BoundReference& reference, const Row& row,
                                              const SessionFacts* session);
// Returns a subset of `keys`. It may omit duplicates.
runtime::Task<absl::StatusOr<Batch>> KeysWithoutParent(CheckContext context,
                                                       const BoundReference* reference, Batch keys);
// Passes those of `keys` that have a child to `found`, until it fails. Needs `context.memory`.
using KeySink = std::function<absl::Status(Batch keys)>;
runtime::Task<absl::Status> FindChildren(CheckContext context, const BoundReference* reference,
                                         const RowStore* keys, KeySink found);
// Call this before a new child is refused for its `key`. At REPEATABLE READ, it fails with 40001 if
// the snapshot has the parent and another transaction has removed it since.
runtime::Task<absl::Status> CheckParentNotRemoved(CheckContext context,
                                                  const BoundReference* reference, Row key);
// Fails with 23503 if the foreign key is violated for one of `keys`.
runtime::Task<absl::Status> CheckReferences(CheckContext context, const BoundReference* reference,
                                            ChangedSide side, Batch keys);
absl::Status ReferenceViolation(const BoundReference& reference, ChangedSide side, const Row& key,
                                const FormatOptions& format);

// Returns those of `keys` for which the index of a deferrable constraint has several entries.
// An entry in one of its peers counts too.
runtime::Task<absl::StatusOr<Batch>> DuplicatedKeys(CheckContext context, const Table* table,
                                                    const Index* index, Batch keys);

// --- For ADD CONSTRAINT and VALIDATE CONSTRAINT ---

// Fails with 23503 if one of the child's `rows` has no parent.
runtime::Task<absl::Status> ValidateReferences(CheckContext context, const Table* child,
                                               const ForeignKey* key, const Batch* rows);
// Fails with 23503 if one of the former `rows` of `parent` has left a child behind. `parent` is the
// referenced table or one of its partitions.
runtime::Task<absl::Status> ValidateVanishedParents(CheckContext context, const Table* child,
                                                    const ForeignKey* key, const Table* parent,
                                                    const Batch* rows);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_FOREIGN_KEY_CHECK_H_
