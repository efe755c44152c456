// Sheet: the rows and column headings that an input file holds, before their types are known.
#ifndef CLI_IMPORT_SHEET_H_
#define CLI_IMPORT_SHEET_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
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
  bool quoted = false;

  bool empty() const { return kind == Kind::kEmpty; }
};

struct SheetRow {
  size_t line = 0;  // Where the row begins in the file, counted from 1.
  std::vector<Cell> cells = {};

  size_t filled() const { return cells.size() - std::ranges::count_if(cells, &Cell::empty); }
};

// The first value with some property, for messages. It is false if there was none.
struct Witness {
  size_t line = 0;
  std::string text = {};

  explicit operator bool() const { return line != 0; }
  void Keep(size_t at, absl::string_view value) {
    if (line == 0) *this = {at, std::string(value)};
  }
};

using RowVisitor = std::function<absl::Status(const SheetRow& row)>;

struct Sheet {
  std::string format;                      // A description for the user.
  std::vector<std::string> headings = {};  // A column may have an empty heading.
  std::vector<std::string> notes = {};  // One sentence for each thing that is skipped or changed.
  bool json = false;
  bool objects = false;  // The rows are JSON objects, which name their own columns.
  char separator = 0;
  // Visits the data rows in order, each with one cell per heading. Stops at the first error.
  std::function<absl::Status(const RowVisitor& visit)> for_each_row = {};
};

struct LineRange {
  size_t first = 0;
  size_t last = 0;
};

// What the user has said about the layout of the file. The rest is detected.
struct LayoutOptions {
  std::optional<char> separator = {};  // The value 0 means that the file has a single column.
  std::optional<bool> quotes = {};     // If false, a quote is a character like any other.
  size_t header_line = 0;              // The value 0 means that it is detected.
  std::vector<LineRange> skip_lines = {};
  std::string json_rows = {};  // The keys that lead to the rows, as in "data.items", or ".".
  bool no_header = false;
  bool keep_rows = false;  // Totals, units, comments and footnotes below the header are data.
  bool keep_spaces = false;
  bool short_rows = false;
  // Asks the user whether a line is data. Without it, a line that may not be stops the import.
  std::function<bool(const std::string& doubt)> is_data = {};
};

// `text` must outlive the result. Errors name the line, the cause and the flag that helps.
absl::StatusOr<Sheet> ReadDelimited(absl::string_view text, const LayoutOptions& options);
// Reads JSON objects or arrays as rows. A member whose SQL name is in `whole_members` is one value,
// and is never searched for rows or columns.
absl::StatusOr<Sheet> ReadJsonRows(absl::string_view text, const LayoutOptions& options,
                                   const std::vector<std::string>& whole_members);
bool LooksLikeJson(absl::string_view text);

}  // namespace cli

#endif  // CLI_IMPORT_SHEET_H_
