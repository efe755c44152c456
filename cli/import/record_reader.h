// RecordReader: splits delimited text into records (RFC 4180).
//
// It also accepts any mix of line ends, spaces around fields, and quotes inside unquoted fields.
#ifndef CLI_IMPORT_RECORD_READER_H_
#define CLI_IMPORT_RECORD_READER_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/import/sheet.h"

namespace cli {

class RecordReader {
 public:
  RecordReader(absl::string_view text, char separator, bool keep_spaces)
      : rest_(text), separator_(separator), keep_spaces_(keep_spaces) {}

  bool at_end() const { return rest_.empty(); }
  // The number of the next record's line, and the text from there on.
  size_t line() const { return line_; }
  absl::string_view rest() const { return rest_; }
  absl::Status Read(SheetRow* record);
  void SkipLine();
  // The number of unquoted fields that have lost their surrounding spaces.
  size_t trimmed() const { return trimmed_; }

 private:
  absl::Status ReadField(Cell* cell);
  absl::Status ReadQuoted(Cell* cell);
  absl::string_view TakeUntilSeparator();

  absl::string_view rest_;
  char separator_;
  bool keep_spaces_;
  size_t line_ = 1;
  size_t trimmed_ = 0;
};

}  // namespace cli

#endif  // CLI_IMPORT_RECORD_READER_H_
