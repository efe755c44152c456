// What statements tell a client: results, descriptions and notifications.
#ifndef SQL_ENGINE_FRAME_RESULTS_RESULT_SINK_H_
#define SQL_ENGINE_FRAME_RESULTS_RESULT_SINK_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/plan/planned_statement.h"
#include "sql/engine/plan/trees/output_column.h"
#include "sql/engine/types/datum.h"

namespace sql {

// The columns of a result. Those of a query stay in its plan, which the pointer keeps alive.
using ResultColumns = std::shared_ptr<const std::vector<OutputColumn>>;
inline ResultColumns ShareColumns(std::vector<OutputColumn> columns) {
  return std::make_shared<const std::vector<OutputColumn>>(std::move(columns));
}

// Receives the results of statements, in the order of the protocol's messages. A call may wait, so
// a slow client delays its statement. Returning an error ends the statement. A sink may do its work
// within the call, so await each task at once.
class ResultSink {
 public:
  virtual ~ResultSink() = default;

  // Called before the first row of a statement that returns rows.
  virtual runtime::Task<absl::Status> Columns(ResultColumns columns) = 0;
  virtual runtime::Task<absl::Status> Rows(std::vector<Row> rows) = 0;
  // `tag` is a command tag such as "INSERT 0 1". It is empty if the text held no statement.
  virtual runtime::Task<absl::Status> Complete(std::string tag) = 0;

  // For COPY FROM STDIN, BeginCopyIn() asks the client for data. CopyData() then returns each
  // chunk, and nullopt at the end.
  struct CopyFormat {
    bool binary = false;
    size_t columns = 0;
    bool both_ways = false;  // For BeginCopyOut(): CopyData() may run beside the output.
  };
  virtual runtime::Task<absl::Status> BeginCopyIn(CopyFormat format) = 0;
  virtual runtime::Task<absl::StatusOr<std::optional<std::string>>> CopyData() = 0;
  // These three send the output of COPY TO STDOUT to the client.
  virtual runtime::Task<absl::Status> BeginCopyOut(CopyFormat format) = 0;
  virtual runtime::Task<absl::Status> PutCopyData(std::string data) = 0;
  virtual runtime::Task<absl::Status> EndCopyOut() = 0;
  // Sends the output that is still buffered.
  virtual runtime::Task<absl::Status> FlushCopyData() { co_return absl::OkStatus(); }
};

struct StatementDescription {
  std::vector<Type> parameters;
  // Unset if the statement returns no result set.
  std::optional<std::vector<OutputColumn>> columns;
  std::vector<CursorKey> cursor_keys = {};  // Their values follow those of `columns`.
  bool locks_rows = false;                  // It has a locking clause, and changes no rows.
};
using StatementDescriptionPtr = std::shared_ptr<const StatementDescription>;

// A message of NOTIFY, as a listening session receives it.
struct ChannelMessage {
  int32_t sender = 0;  // A process id.
  std::string channel;
  std::string payload;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_RESULTS_RESULT_SINK_H_
