// Rewrites the statements of a dump that Isochron would refuse, where it has an equivalent. Most of
// them come from PostgreSQL 16 and later. No rewritten statement gives a role more rights.
#ifndef CLI_MIGRATE_DUMP_DIALECT_H_
#define CLI_MIGRATE_DUMP_DIALECT_H_

#include <string>
#include <vector>

namespace cli {

// `statements` are those of pg_dump or pg_dumpall, each with its semicolon. `remarks` gets one
// sentence for each difference that a user can notice.
void AdaptDump(std::vector<std::string>* statements, std::vector<std::string>* remarks);

}  // namespace cli

#endif  // CLI_MIGRATE_DUMP_DIALECT_H_
