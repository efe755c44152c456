// Workbook: writes query results as an .xlsx file, in which each cell has a type (libxlsxwriter).
//
// Guarantees:  text stays text, even if it looks like a formula or a number. A number, date or
//              timestamp that a spreadsheet cannot hold exactly becomes text too.
#ifndef CLI_TERMINAL_WORKBOOK_H_
#define CLI_TERMINAL_WORKBOOK_H_

#include <map>
#include <string>

#include "absl/status/status.h"
#include "cli/terminal/result_table.h"

struct lxw_format;
struct lxw_workbook;

namespace cli {

class Workbook {
 public:
  explicit Workbook(std::string path);
  ~Workbook();
  Workbook(const Workbook&) = delete;
  Workbook& operator=(const Workbook&) = delete;

  // Adds nothing, and fails, if the table or one of its values is too large for a sheet.
  absl::Status AddSheet(const ResultTable& table, bool with_header);
  // Writes the file. No other call may follow.
  absl::Status Close();

 private:
  // Returns the cell format for a number format such as "0.00".
  lxw_format* Format(const std::string& pattern);

  const std::string path_;
  lxw_workbook* book_;
  std::map<std::string, lxw_format*> formats_;
};

}  // namespace cli

#endif  // CLI_TERMINAL_WORKBOOK_H_
