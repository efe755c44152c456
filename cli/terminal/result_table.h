// Formats query results as text, for terminals and for scripts.
#ifndef CLI_TERMINAL_RESULT_TABLE_H_
#define CLI_TERMINAL_RESULT_TABLE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace cli {

// The types that JSON or a spreadsheet can tell from text.
enum class ValueKind : uint8_t { kText, kExact, kFloat, kBoolean, kJson, kDate, kTimestamp };

struct ResultTable {
  struct Column {
    std::string name;
    bool right = false;                 // Right-aligned, as for numbers.
    ValueKind kind = ValueKind::kText;  // For an array, the kind of its elements.
    bool array = false;
    uint32_t type = 0;  // The type's OID.
  };
  std::vector<Column> columns;
  std::vector<std::vector<std::optional<std::string>>> rows;  // nullopt is NULL.
};

struct TableStyle {
  enum class Layout : uint8_t {
    kAligned,
    kPlain,  // Values with `separator` between them; for scripts.
    kCsv,
    kJson,  // An array with one object per row. No other option applies to it.
  };
  // Whether each value has its own line. kAuto expands an aligned table that exceeds `width`.
  enum class Expanded : uint8_t { kOff, kOn, kAuto };

  Layout layout = Layout::kAligned;
  Expanded expanded = Expanded::kOff;
  std::string null_text = {};
  std::string separator = "|";
  std::string record_separator = "\n";
  std::string csv_separator = ",";
  std::string title = {};
  bool only_rows = false;  // Omits the title, the header and the row count.
  bool row_count = true;
  int border = 1;  // 0 draws no vertical lines, 1 those between columns, and 2 a frame too.
  bool unicode = false;
  int width = 80;

  // Whether any other text would make the output invalid.
  bool for_programs() const { return layout == Layout::kCsv || layout == Layout::kJson; }
};

// The table with control characters escaped in its names and values (printable.h).
ResultTable Escaped(ResultTable table);

// The table as lines of text. The aligned layout escapes control characters.
std::string Draw(const ResultTable& table, const TableStyle& style);

// Returns the display width of the longest line.
int WidestLine(const std::string& text);
// Returns the display width. East Asian wide characters take two cells, combining accents none.
int CellsOf(const std::string& text);

}  // namespace cli

#endif  // CLI_TERMINAL_RESULT_TABLE_H_
