// HeldResults: buffers results until they are final, so that an aborted statement can be retried
// without the client noticing.
//
//   HeldResults held(sink, bytes_max);
//   ... run the statement, with `held` as its sink; commit ...
//   co_return co_await held.Release();
//
// Results larger than `bytes_max` are streamed instead, except for the command tag, which waits for
// Release() or for the next result. COPY is never buffered.
#ifndef SQL_ENGINE_FRAME_RESULTS_HELD_RESULTS_H_
#define SQL_ENGINE_FRAME_RESULTS_HELD_RESULTS_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/results/result_sink.h"

namespace sql {

class HeldResults final : public ResultSink {
 public:
  // `sink` may be null if there will be no results.
  HeldResults(ResultSink* sink, size_t bytes_max) : sink_(sink), bytes_max_(bytes_max) {}

  runtime::Task<absl::Status> Columns(ResultColumns columns) override;
  runtime::Task<absl::Status> Rows(std::vector<Row> rows) override;
  runtime::Task<absl::Status> Complete(std::string tag) override;
  runtime::Task<absl::Status> BeginCopyIn(CopyFormat format) override;
  runtime::Task<absl::StatusOr<std::optional<std::string>>> CopyData() override;
  runtime::Task<absl::Status> BeginCopyOut(CopyFormat format) override;
  runtime::Task<absl::Status> PutCopyData(std::string data) override;
  runtime::Task<absl::Status> EndCopyOut() override;

  // `confirm` is awaited before the first result reaches the sink. If it fails, none does.
  void BeforeSending(std::function<runtime::Task<absl::Status>()> confirm) {
    confirm_ = std::move(confirm);
  }
  // Forwards all buffered results to the sink. Await it at once.
  runtime::Task<absl::Status> Release();
  // Whether any result has reached the sink. Until then, Forget() can discard the attempt's
  // results.
  bool seen() const { return seen_; }
  void Forget();

 private:
  struct Completed {
    std::string tag;
  };
  using Item = std::variant<ResultColumns, std::vector<Row>, Completed>;

  // Releases the results if they have become too many to hold.
  runtime::Task<absl::Status> ReleaseIfFull();
  runtime::Task<absl::Status> Send(Item* item);
  runtime::Task<absl::Status> ConfirmAndSend();
  // Awaits `sending`, and then sends the items from position `next` on.
  runtime::Task<absl::Status> SendAfter(runtime::Task<absl::Status> sending, size_t next);

  ResultSink* const sink_;
  const size_t bytes_max_;
  std::function<runtime::Task<absl::Status>()> confirm_;
  absl::InlinedVector<Item, 3> items_;
  size_t bytes_ = 0;
  bool seen_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_RESULTS_HELD_RESULTS_H_
