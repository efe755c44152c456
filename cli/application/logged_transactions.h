// Reads the transactions of an application from a node's statement log (log_statement = 'all').
#ifndef CLI_APPLICATION_LOGGED_TRANSACTIONS_H_
#define CLI_APPLICATION_LOGGED_TRANSACTIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace cli {

// A transaction's text, cut at its constants and parameters. It has no comments, and each statement
// ends with a semicolon and a line feed.
struct LoggedTransaction {
  std::string database;
  std::vector<std::string> pieces = {""};  // The text before each value, and that after the last.
  std::vector<std::string> values = {};    // As SQL literals.
};

// The number of transactions that cannot become a script, by reason.
using LeftOutTransactions = std::map<std::string, uint64_t>;

// Calls `take` for each transaction that the client did not roll back, and counts the others.
absl::Status ReadLoggedTransactions(const std::string& path,
                                    const std::function<void(LoggedTransaction)>& take,
                                    LeftOutTransactions* left_out);

}  // namespace cli

#endif  // CLI_APPLICATION_LOGGED_TRANSACTIONS_H_
