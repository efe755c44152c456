// IndexRows: decides which rows a partial index holds, and computes the index's expressions.
#ifndef SQL_ENGINE_EXEC_WRITE_INDEX_ROWS_H_
#define SQL_ENGINE_EXEC_WRITE_INDEX_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/definitions/table_rules.h"

namespace sql {

class IndexRows {
 public:
  static absl::StatusOr<IndexRows> Make(const Catalog& catalog, const Table& table,
                                        const Index& index, const SessionFacts* session);
  // The expressions are immutable, but find configurations of text search through `session`.
  IndexRows(IndexRules rules, const SessionFacts* session);

  // For a writer that serves several runs: each has its session, and learns its rows anew.
  void BeginRun(const SessionFacts* session) { session_ = session; }
  void Rewind() {
    if (!waits_) return;
    for (auto& learned : learned_) learned.clear();
  }

  // Whether the predicate or an expression calls a routine that is not inlined. The methods below
  // then know only the rows that were last given to Learn() for one of its uses.
  bool waits() const { return waits_; }
  enum Use : uint8_t { kToWrite, kToFindConflicts };
  // Null rows are skipped.
  runtime::Task<absl::Status> Learn(Use use, std::vector<const Row*> rows);

  // Returns whether the index has an entry for the row. If so, sets the row's hidden columns for
  // the index's expressions, which IndexCodec needs.
  absl::StatusOr<bool> Complete(Row* row) const;
  // Returns the completed row, which is `row` itself or a copy in `place`, or null without an
  // entry.
  absl::StatusOr<const Row*> Completed(const Row* row, Row* place) const;
  const IndexRules& rules() const { return rules_; }
  // Whether the predicate or an expression reads the column.
  bool Reads(size_t column) const { return rules_.inputs.Has(column); }

 private:
  absl::StatusOr<bool> Includes(const Row& row) const;
  std::string InputsOf(const Row& row) const;
  absl::StatusOr<bool> CompleteAsLearned(Row* row) const;

  IndexRules rules_;
  const SessionFacts* session_;
  bool waits_ = false;
  // For each use, the values of the expressions by InputsOf(). They are unset without an entry.
  std::map<std::string, std::optional<Row>> learned_[2];
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_INDEX_ROWS_H_
