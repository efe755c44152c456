// The heads of large objects hold their owners and privileges, and are rows. A schema change reads
// those that it concerns before it is defined, and writes the changed ones afterwards.
#ifndef SQL_ENGINE_COMMANDS_SCHEMA_LARGE_OBJECT_HEADS_H_
#define SQL_ENGINE_COMMANDS_SCHEMA_LARGE_OBJECT_HEADS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

// Returns EditContext::large_objects for the frame's statement. Fails with 42704 if that names an
// object that does not exist.
runtime::Task<absl::StatusOr<CatalogChanges>> ReadLargeObjectHeads(Frame* frame);
// Carries out SchemaEdit::large_objects.
runtime::Task<absl::Status> WriteLargeObjectHeads(Frame* frame, const CatalogChanges* heads);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_SCHEMA_LARGE_OBJECT_HEADS_H_
