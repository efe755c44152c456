// FirstValue: keeps the first value of a result, and discards the rest.
#ifndef SQL_ENGINE_FRAME_RESULTS_FIRST_VALUE_H_
#define SQL_ENGINE_FRAME_RESULTS_FIRST_VALUE_H_

#include <optional>
#include <string>
#include <vector>

#include "sql/engine/frame/results/result_sink.h"
#include "sql/engine/types/error.h"

namespace sql {

// The base of sinks that lead to no client. Only a routine can run COPY into one.
class SinkWithoutCopy : public ResultSink {
 public:
  runtime::Task<absl::Status> BeginCopyIn(CopyFormat) override { co_return NoCopy(); }
  runtime::Task<absl::StatusOr<std::optional<std::string>>> CopyData() override {
    co_return NoCopy();
  }
  runtime::Task<absl::Status> BeginCopyOut(CopyFormat) override { co_return NoCopy(); }
  runtime::Task<absl::Status> PutCopyData(std::string) override { co_return NoCopy(); }
  runtime::Task<absl::Status> EndCopyOut() override { co_return NoCopy(); }

 private:
  static absl::Status NoCopy() { return NotSupported("COPY in a routine"); }
};

class FirstValue final : public SinkWithoutCopy {
 public:
  // Returns nullopt if the statement has no result set, and null if the set is empty.
  const std::optional<Datum>& value() const { return value_; }

  runtime::Task<absl::Status> Columns(ResultColumns) override {
    value_.emplace();
    co_return absl::OkStatus();
  }
  runtime::Task<absl::Status> Rows(std::vector<Row> rows) override {
    if (!rows.empty() && !rows.front().empty()) value_ = rows.front().front();
    co_return absl::OkStatus();
  }
  runtime::Task<absl::Status> Complete(std::string) override { co_return absl::OkStatus(); }

 private:
  std::optional<Datum> value_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_RESULTS_FIRST_VALUE_H_
