// COMMENT ON.
#ifndef SQL_COMMANDS_SCHEMA_COMMENT_H_
#define SQL_COMMANDS_SCHEMA_COMMENT_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunComment(Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_COMMANDS_SCHEMA_COMMENT_H_
