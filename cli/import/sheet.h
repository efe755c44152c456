// Sheet: the rows and column headings that an input file holds, before their types are known.
#ifndef CLI_IMPORT_SHEET_H_
#define CLI_IMPORT_SHEET_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace cli {

struct Cell {
  enum class Kind : uint8_t {
    kEmpty,
    kPlain,     // Text that may stand for a value of any type.
    kString,    // A JSON string, which is never a number or a boolean.
    kDocument,  // A JSON object or array.
  };
  Kind kind = Kind::kEmpty;
  std::string text = {};

  bool empty() const { return kind == Kind::kEmpty; }
};

struct SheetRow {
  size_t line = 0;  // Where the row begins in the file, counted from 1.
  std::vector<Cell> cells = {};
};

using RowVisitor = std::function<absl::Status(const SheetRow& row)>;

struct Sheet {
  std::string format;                      // A description for the user.
  std::vector<std::string> headings = {};  // A column may have an empty heading.
  std::vector<std::string> notes = {};  // One sentence for each thing that is skipped or changed.
  bool json = false;
  char separator = 0;
  // Visits the data rows in order, each with one cell per heading. Stops at the first error.
  std::function<absl::Status(const RowVisitor& visit)> for_each_row = {};
};

struct DelimitedOptions {
  std::optional<char> separator;  // The value 0 means that the file has a single column.
  size_t header_line = 0;         // The value 0 means that it is detected.
  bool no_header = false;
  bool keep_totals = false;
  bool keep_spaces = false;
  bool short_rows = false;
};

// `text` must outlive the result. Errors name the line, the cause and the flag that helps.
absl::StatusOr<Sheet> ReadDelimited(absl::string_view text, const DelimitedOptions& options);
// Reads a sequence of JSON objects, or one array of them.
absl::StatusOr<Sheet> ReadJsonRows(absl::string_view text);
bool LooksLikeJson(absl::string_view text);

}  // namespace cli

#endif  // CLI_IMPORT_SHEET_H_
