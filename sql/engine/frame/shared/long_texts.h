// LongTexts: parses long query texts on helper threads.
//
// The parser is a library and cannot be interrupted. A cancelled caller therefore returns at once,
// and the parser finishes in the background.
//
// Bounds:      a very long text reserves the estimated size of its trees in the node's workspace,
//              or fails with 53200.
// Place:       one per Database, on its loop.
#ifndef SQL_ENGINE_FRAME_SHARED_LONG_TEXTS_H_
#define SQL_ENGINE_FRAME_SHARED_LONG_TEXTS_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/world.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/frame/shared/statement_cache.h"

namespace sql {

class LongTexts {
 public:
  using Parsed = absl::StatusOr<std::shared_ptr<const ParsedText>>;

  // `workspace` may be null.
  LongTexts(runtime::World* world, Workspace* workspace) : world_(*world), workspace_(workspace) {}
  runtime::Task<void> Close() { return parsing_.Close(); }

  runtime::Task<Parsed> Parse(std::string text);

 private:
  struct Job {
    runtime::CancelScope scope;
    runtime::Event ended;
    Parsed result;
  };

  runtime::Task<void> Run(std::string text, std::shared_ptr<Job> job);

  runtime::World& world_;
  Workspace* const workspace_;
  runtime::TaskScope parsing_{runtime::Executor::Current()};
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_LONG_TEXTS_H_
