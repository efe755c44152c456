// Finds the functions of triggers by name, and prints triggers as pg_get_triggerdef() does.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_TRIGGER_TEXT_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_TRIGGER_TEXT_H_

#include <string>

#include "sql/engine/expression/function.h"
#include "sql/engine/expression/functions/objects/object_text.h"

namespace sql {

// These return null if there is no such function. An empty `schema` means the search path.
const Routine* FindRoutineWithoutInputs(const Catalog& catalog, const std::string& schema,
                                        const std::string& name);
const Function* FindBuiltInWithoutInputs(const Catalog& catalog, const std::string& name);
// Returns pg_trigger.tgfoid.
uint32_t FunctionOidOf(const Catalog& catalog, const Trigger& trigger);

std::string ShownTrigger(const Display& display, const Table& table, const Trigger& trigger);
// The WHEN clause without its parentheses, or an empty string.
std::string ShownTriggerCondition(Display display, const Table& table, const Trigger& trigger);
// EXECUTE FUNCTION f(arguments).
std::string ShownTriggerAction(const Catalog& catalog, const Trigger& trigger);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_TRIGGER_TEXT_H_
