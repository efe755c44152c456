// Digest: stands for a sequence of values, so that two sequences can be compared without keeping
// them. A short sequence is kept as it is, and a longer one as its SHA-256 hash.
//
// TracedResults: passes results on to the client, and keeps their digest (TX-REPLAY). If the
// statement runs again, it checks the results that the client already has, and passes on the rest.
#ifndef SQL_ENGINE_FRAME_RESULTS_TRACED_RESULTS_H_
#define SQL_ENGINE_FRAME_RESULTS_TRACED_RESULTS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/results/result_sink.h"
#include "sql/engine/types/error.h"

namespace sql {

class Digest {
 public:
  // `tag` is a lower-case letter that tells kinds of values apart.
  void Add(char tag, absl::string_view bytes);
  void Add(const std::vector<OutputColumn>& columns);
  // If it has to grow, it also makes room for `rows_after` more rows of this size.
  void Add(const Row& row, size_t rows_after = 0);
  void Add(const ErrorReport& report);
  void Add(const Digest& other) { Add('d', other.state_); }
  // Makes the digest small. Two digests are comparable if both have been shrunk, or neither.
  void Shrink();
  size_t bytes() const { return state_.capacity(); }

  friend bool operator==(const Digest&, const Digest&) = default;

 private:
  void HashBeyond(size_t bytes);

  std::string state_;  // The hash of the earlier values, if any, followed by the later values.
};

class TracedResults final : public ResultSink {
 public:
  // A null `sink` discards the results. Tracing stops after `bytes_max` bytes.
  TracedResults(ResultSink* sink, size_t bytes_max) : sink_(sink), bytes_max_(bytes_max) {}

  runtime::Task<absl::Status> Columns(ResultColumns columns) override;
  runtime::Task<absl::Status> Rows(std::vector<Row> rows) override;
  runtime::Task<absl::Status> Complete(std::string tag) override;
  runtime::Task<absl::Status> BeginCopyIn(CopyFormat format) override;
  runtime::Task<absl::StatusOr<std::optional<std::string>>> CopyData() override;
  runtime::Task<absl::Status> BeginCopyOut(CopyFormat format) override;
  runtime::Task<absl::Status> PutCopyData(std::string data) override;
  runtime::Task<absl::Status> EndCopyOut() override;

  // Whether the sink has received anything.
  bool seen() const { return items_ > 0 || items_sent_ > 0; }
  // Whether the results so far are more than a command tag.
  bool has_values() const { return items_ > (completed_ ? 1 : 0); }
  // Whether the digest covers all results.
  bool is_whole() const { return bytes_ <= bytes_max_; }
  // Call it only after the last result.
  Digest TakeDigest() { return std::move(digest_); }
  size_t bytes() const { return bytes_; }
  void StopTracing() { bytes_max_ = 0; }

  // Whether the sink has received a command tag.
  bool completed() const { return completed_; }

  // Expects all results so far once more, and refuses different ones. Requires is_whole().
  void StartOver();
  // Whether all the results that StartOver() expects have come, unchanged.
  bool caught_up() const { return items_ >= items_sent_ && !changed_; }

 private:
  // Each returns whether the client is still to get the item.
  bool Trace(char tag, absl::string_view bytes);
  bool Trace(const Row& row, size_t rows_after);
  bool CountItem();
  runtime::Task<absl::Status> Withhold() const;

  ResultSink* const sink_;
  size_t bytes_max_;
  size_t bytes_ = 0;
  size_t items_ = 0;  // A row is one item, so the sizes of batches do not matter.
  Digest digest_;
  bool completed_ = false;

  // What the sink received before StartOver().
  size_t items_sent_ = 0;
  Digest digest_sent_;
  bool changed_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_RESULTS_TRACED_RESULTS_H_
