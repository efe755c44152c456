// CREATE EXTENSION and ALTER EXTENSION ... UPDATE.
//
// Each version on the way is a change of the extension's record, and then its script. All of it is
// one statement for the client: it is rolled back, retried and replayed as a whole.
#ifndef SQL_ENGINE_COMMANDS_EXTENSIONS_INSTALL_H_
#define SQL_ENGINE_COMMANDS_EXTENSIONS_INSTALL_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/syntax/trees/extension_statement.h"

namespace sql {

// The frame must have a transaction, and the catalog in which sql/engine/define has checked the
// statement.
runtime::Task<absl::Status> RunInstallExtension(Frame* frame,
                                                const syntax::InstallExtension* written);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_EXTENSIONS_INSTALL_H_
