// Formats query results as text, for terminals and for scripts.
#ifndef CLI_TERMINAL_RESULT_TABLE_H_
#define CLI_TERMINAL_RESULT_TABLE_H_

#include <optional>
#include <string>
#include <vector>

namespace cli {

struct ResultTable {
  struct Column {
    std::string name;
    bool right = false;  // Right-aligned, as for numbers.
    bool boolean = false;
    bool json = false;
  };
  std::vector<Column> columns;
  std::vector<std::vector<std::optional<std::string>>> rows;  // nullopt is NULL.
};

struct TableStyle {
  enum class Layout : uint8_t {
    kAligned,   // Aligned columns.
    kExpanded,  // A line for each value.
    kPlain,     // Values with `separator` between them; for scripts.
    kAuto,      // Aligned if that fits in `width`, and otherwise expanded.
    kCsv,
    kJson,  // An array with one object per row.
  };
  Layout layout = Layout::kAligned;
  std::string null_text = {};
  std::string separator = "|";
  bool only_rows = false;  // Omits the header and the row count.
  bool row_count = true;
  int width = 80;
};

// The table with control characters escaped in its names and values (printable.h).
ResultTable Escaped(ResultTable table);

// The table as lines of text. The aligned and expanded layouts escape control characters.
std::string Draw(const ResultTable& table, const TableStyle& style);

// Returns the display width of the longest line.
int WidestLine(const std::string& text);
// Returns the display width. East Asian wide characters take two cells, combining accents none.
int CellsOf(const std::string& text);

}  // namespace cli

#endif  // CLI_TERMINAL_RESULT_TABLE_H_
