// Finds the collations under which Isochron sorts texts otherwise than the source does.
#ifndef CLI_MIGRATE_TEXT_ORDER_H_
#define CLI_MIGRATE_TEXT_ORDER_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/migrate/side.h"

namespace cli {

// Sorts sample texts on both sides, under each collation that a column has. `remarks` gets an
// example for each difference. `target` has an open block, in which the dump has run.
absl::Status CompareTextOrders(Side* source, Side* target, std::vector<std::string>* remarks);

}  // namespace cli

#endif  // CLI_MIGRATE_TEXT_ORDER_H_
