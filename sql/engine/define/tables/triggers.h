// CREATE, ALTER and DROP TRIGGER, and ALTER TABLE with ENABLE or DISABLE TRIGGER (commands.h).
#ifndef SQL_ENGINE_DEFINE_TABLES_TRIGGERS_H_
#define SQL_ENGINE_DEFINE_TABLES_TRIGGERS_H_

#include <string>

#include "absl/status/status.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Fails with 42704 if the table has no such trigger.
absl::Status RequireTrigger(const Table& table, const std::string& name);
absl::Status RenameTriggerOf(const std::string& from, const std::string& to, Table* table);

// Gives a partition and those below it copies of the parent's row triggers.
absl::Status InheritTriggers(const Table& parent, Table* partition, Editor* editor);
void DropInheritedTriggers(const Table& parent, const Table& partition, Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_TRIGGERS_H_
