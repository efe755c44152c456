// DO. The block's statements run in frames above its own, and share one transaction.
// sql/syntax/do_block.h parses the block.
#ifndef SQL_COMMANDS_DO_BLOCK_H_
#define SQL_COMMANDS_DO_BLOCK_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunDo(Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_COMMANDS_DO_BLOCK_H_
