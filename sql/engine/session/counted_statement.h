// CountedStatement: measures one statement of a client for pg_stat_statements. It passes the
// results on to the client's sink, and takes the number of rows from them.
//
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_SESSION_COUNTED_STATEMENT_H_
#define SQL_ENGINE_SESSION_COUNTED_STATEMENT_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/frame/bound_statement.h"
#include "sql/engine/frame/results/result_sink.h"
#include "sql/engine/frame/session_state.h"

namespace sql {

class CountedStatement final : public ResultSink {
 public:
  // `statement` must outlive this object.
  CountedStatement(SessionState* session, const BoundStatement* statement,
                   runtime::MonotonicTime began, ResultSink* sink);
  // Records the statement.
  void End(bool succeeded, runtime::MonotonicTime now);

  runtime::Task<absl::Status> Columns(ResultColumns columns) override {
    return sink_.Columns(std::move(columns));
  }
  runtime::Task<absl::Status> Rows(std::vector<Row> rows) override {
    rows_ += rows.size();
    return sink_.Rows(std::move(rows));
  }
  runtime::Task<absl::Status> Complete(std::string tag) override;
  runtime::Task<absl::Status> BeginCopyIn(CopyFormat format) override {
    return sink_.BeginCopyIn(format);
  }
  runtime::Task<absl::StatusOr<std::optional<std::string>>> CopyData() override {
    return sink_.CopyData();
  }
  runtime::Task<absl::Status> BeginCopyOut(CopyFormat format) override {
    return sink_.BeginCopyOut(format);
  }
  runtime::Task<absl::Status> PutCopyData(std::string data) override {
    return sink_.PutCopyData(std::move(data));
  }
  runtime::Task<absl::Status> EndCopyOut() override { return sink_.EndCopyOut(); }

 private:
  StatementTally& tally_;
  const ParsedStatementPtr& parsed_;
  ResultSink& sink_;
  const runtime::MonotonicTime began_;
  std::shared_ptr<FingerprintCounts> kind_;  // Null if the session is not counted.
  uint64_t rows_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_COUNTED_STATEMENT_H_
