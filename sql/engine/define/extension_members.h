// The members of an extension: the objects that its scripts create, or that ALTER EXTENSION adds.
//
// The extension's record lists them. Each listed object exists, and is in no other extension.
#ifndef SQL_ENGINE_DEFINE_EXTENSION_MEMBERS_H_
#define SQL_ENGINE_DEFINE_EXTENSION_MEMBERS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Returns the extension whose script runs the statement, or null.
const ExtensionDefinition* ExtensionInScript(const Editor& editor);
// Returns the extension that must go if the part is dropped, or null.
const ExtensionDefinition* ExtensionThatNeeds(const Editor& editor, const Part& part);

// Fails with 2BP01 if the parts include a member, but not its extension.
absl::Status RefuseDropOfMembers(const Editor& editor, const std::vector<Part>& parts);
// In a script, OR REPLACE and IF NOT EXISTS may meet only members. Another object could be a trap
// that a user has set for the script. `existing` may be null.
absl::Status CheckScriptMayReuse(const Editor& editor, const Object* existing);

// Implements ALTER EXTENSION ... SET SCHEMA. `extension` still has its old schema.
absl::Status MoveMembers(const ExtensionDefinition& extension, const std::string& schema,
                         Editor* editor);
// Ends each statement. It records what a script has created or granted, and forgets what is gone.
void UpdateMembers(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_EXTENSION_MEMBERS_H_
