// RecordReader: splits delimited text into records (RFC 4180).
//
// It also accepts any mix of line ends, spaces around fields, and quotes inside unquoted fields.
#ifndef CLI_IMPORT_RECORD_READER_H_
#define CLI_IMPORT_RECORD_READER_H_

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/import/sheet.h"

namespace cli {

class RecordReader {
 public:
  // `options` must have a separator. The reader passes over `options.skip_lines`.
  RecordReader(absl::string_view text, const LayoutOptions& options);

  bool at_end() const { return rest_.empty(); }
  // The number of the next record's line, and its text.
  size_t line() const { return line_; }
  absl::string_view line_text() const { return rest_.substr(0, rest_.find_first_of("\r\n")); }
  // After an error, the reader is still at the start of the record.
  absl::Status Read(SheetRow* record);
  void SkipLine();
  // The text of the record that was read last.
  absl::string_view record_text() const { return record_text_; }

  // The unquoted fields that have lost their surrounding spaces.
  struct Trimmed {
    size_t count = 0;
    Witness first = {};
  };
  Trimmed TakeTrimmed() { return std::exchange(trimmed_, {}); }

 private:
  absl::Status ReadField(Cell* cell);
  absl::Status ReadQuoted(Cell* cell);
  absl::string_view TakeUntilSeparator();
  bool IsAtSkippedLine() const;

  absl::string_view rest_;
  absl::string_view record_text_;
  char separator_;
  bool quotes_;
  bool keep_spaces_;
  std::vector<LineRange> skip_lines_;
  size_t line_ = 1;
  Trimmed trimmed_;
};

}  // namespace cli

#endif  // CLI_IMPORT_RECORD_READER_H_
