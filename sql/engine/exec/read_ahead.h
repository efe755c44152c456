// ReadAhead: joins the reads that a step makes for its items, one item after the other, into few
// round trips. An item is an outer row of a subquery or of LATERAL, a range of a scan, or a
// partition.
//
// When the work for one item must read from the store, the step first rehearses its later items
// (rehearsal.h). Each rehearsal runs up to the first read whose result is not at hand. If that read
// goes to the same index, it joins the request, and its result is kept for the item. Where the
// items are partitions, their primary indexes count as one index, and so do all their others.
//
// Guarantees:  the items still run in order, and only these runs have results, errors and effects.
//              A kept result equals a later read, because a statement sees neither its own writes
//              nor those of its triggers and routines (StatementReadPoint).
//              A step whose items read nothing rehearses nothing.
// Memory:      about kBatchBytes for each index that the items read.
// Place:       a member of the step. It does nothing unless ExecutionContext::reads_ahead is set.
#ifndef SQL_ENGINE_EXEC_READ_AHEAD_H_
#define SQL_ENGINE_EXEC_READ_AHEAD_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"

namespace sql {

class ReadAhead {
 public:
  // Does the work for one item in a rehearsal's context, and drops the result.
  using Rehearse = std::function<runtime::Task<absl::Status>(size_t item, ExecutionContext*)>;

  // Only reads with `lock` are made ahead. `context` must outlive this object.
  ReadAhead(ExecutionContext* context, Rehearse rehearse, RowLock lock = RowLock::kPlain);
  ~ReadAhead();
  // For a step that will certainly make a plain read of each of these partitions of `table`, which
  // are its items. Returns null unless they are to be asked at once (TableLocator::AsksAtOnce()).
  static std::unique_ptr<ReadAhead> OfPartitions(ExecutionContext* context, const Table* table,
                                                 const std::vector<const Table*>& partitions,
                                                 Rehearse rehearse);

  // Says that the caller may stop after this many items. The step then looks ahead by that number,
  // or by as many items as it has passed.
  void Expect(size_t items) { run_.expected = items; }
  // Drops what was read ahead. Call it when the items are numbered anew.
  void Reset();
  // Makes it as it was made, for another run.
  void Rewind();
  // Runs `work` for `item`. The items after it and before `end` may be rehearsed meanwhile.
  template <typename T>
  runtime::Task<T> Run(size_t item, size_t end, runtime::Task<T> work) {
    if (!context_.reads_ahead || !MoveTo(item, end)) return work;
    return RunAsInnermost(std::move(work));
  }

  // The index that a read goes to.
  struct Source {
    const Table* table = nullptr;
    const Index* index = nullptr;
    RowLock lock = RowLock::kPlain;

    friend bool operator==(const Source&, const Source&) = default;
  };
  // These stand for the calls of `context->rows`, and serve the steps that are within Run().
  // Those lock whole rows, because a kept result may serve a read of other columns.
  static ReadTask Get(ExecutionContext* context, Source source, std::vector<txn::Key> keys,
                      txn::ColumnMask columns);
  static runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      ExecutionContext* context, Source source, std::vector<txn::ScanQuery> queries,
      txn::RowProgramPtr program, txn::ColumnMask columns);

  class Request;  // A read of the store that the reads of rehearsals join.

 private:
  struct Kept;

  // Returns whether the step has anything to read ahead, or has done so.
  bool MoveTo(size_t item, size_t end);
  template <typename T>
  runtime::Task<T> RunAsInnermost(runtime::Task<T> work) {
    Enter();
    if constexpr (std::is_void_v<T>) {
      co_await std::move(work);
      Leave();
    } else {
      T result = co_await std::move(work);
      Leave();
      co_return result;
    }
  }
  void Enter();
  void Leave();

  ExecutionContext& context_;
  const Rehearse rehearse_;
  const RowLock lock_;
  const Table* partitioned_ = nullptr;  // Set if the items are its partitions.

  struct RunState {
    size_t expected = SIZE_MAX;
    size_t passed = 0;  // The number of items before the last Reset().
    size_t item = 0;
    size_t end = 0;
    ReadAhead* outer = nullptr;  // The step within whose Run() this one runs.
    std::unique_ptr<Kept> kept;  // Null until the first request.
  } run_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_READ_AHEAD_H_
