// Formats a query result as JSON.
#ifndef CLI_TERMINAL_RESULT_JSON_H_
#define CLI_TERMINAL_RESULT_JSON_H_

#include <string>

#include "cli/terminal/result_table.h"

namespace cli {

// Returns an array with one object per row. A column whose name is taken gets a number, as in
// "id_2". SQL arrays become JSON arrays. Numbers keep all their digits, and NaN and the infinities
// become strings.
std::string DrawJson(const ResultTable& table);

}  // namespace cli

#endif  // CLI_TERMINAL_RESULT_JSON_H_
