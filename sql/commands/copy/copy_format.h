// Reads and writes PostgreSQL's COPY formats: text, CSV and binary.
#ifndef SQL_COMMANDS_COPY_COPY_FORMAT_H_
#define SQL_COMMANDS_COPY_COPY_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/syntax/statement.h"
#include "sql/types/datum.h"
#include "sql/types/format.h"

namespace sql {

struct CopyOptions {
  enum class Format : uint8_t { kText, kCsv, kBinary };
  Format format = Format::kText;
  char delimiter = '\t';
  std::string null = "\\N";
  char quote = '"';
  char escape = '"';
  bool header = false;
  bool match_header = false;  // Whether the option HEADER MATCH was given.
};
// Parses and checks the options as PostgreSQL does. Fails with 42601, 22023 or 0A000.
absl::StatusOr<CopyOptions> ReadCopyOptions(const syntax::Copy& copy);

struct CopyColumn {
  std::string name;
  Type type;
  bool force_quote = false;
  bool force_not_null = false;
  bool force_null = false;
};
// Applies FORCE_QUOTE, FORCE_NOT_NULL and FORCE_NULL. Fails with 42P10 if they name a column that
// is not copied.
absl::Status ApplyColumnOptions(const syntax::Copy& copy, std::vector<CopyColumn>* columns);

// Parses rows from COPY data that arrives in chunks of any size.
class CopyReader {
 public:
  // `format` must outlive this object.
  CopyReader(CopyOptions options, std::vector<CopyColumn> columns, const FormatOptions* format)
      : options_(std::move(options)),
        columns_(std::move(columns)),
        format_(*format),
        skip_(options_.header) {}

  // Appends the rows that `piece` completes. Format errors (22P04) and value errors name the line.
  absl::Status Add(absl::string_view piece, std::vector<Row>* rows);
  // Signals the end of the input and appends any remaining row.
  absl::Status Finish(std::vector<Row>* rows);

 private:
  struct Field {
    std::string text = {};
    bool null = false;
  };

  absl::Status ReadRecords(bool last, std::vector<Row>* rows);
  // Moves `looked_` to the next line break that is not quoted or escaped, or to the buffer's end.
  absl::Status FindLineBreak();
  // Returns the length of the line break at `looked_`, or 0 if more input is needed to know it.
  absl::StatusOr<size_t> MeasureLineBreak(bool last);
  absl::Status MatchHeader(const std::vector<Field>& fields) const;
  // Fits a value to its column's length or precision. An error gets the line and the column.
  absl::StatusOr<Datum> ToColumn(size_t column, absl::StatusOr<Datum> value) const;
  absl::Status ReadRecord(absl::string_view line, std::vector<Row>* rows);
  std::vector<Field> SplitText(absl::string_view line) const;
  std::vector<Field> SplitCsv(absl::string_view line) const;
  absl::StatusOr<Row> ToRow(std::vector<Field> fields) const;

  absl::Status ReadBinary(std::vector<Row>* rows);
  absl::StatusOr<bool> ReadBinaryHeader();
  absl::StatusOr<bool> ReadBinaryRow(std::vector<Row>* rows);

  absl::Status Bad(absl::string_view message) const;

  const CopyOptions options_;
  const std::vector<CopyColumn> columns_;
  const FormatOptions& format_;

  std::string buffer_;
  size_t begin_ = 0;   // The offset of the next record in `buffer_`.
  size_t looked_ = 0;  // How far the search for that record's end has come.
  bool in_quotes_ = false;
  bool escaped_ = false;
  uint64_t line_ = 1;
  absl::string_view line_break_;  // The first line's ending, which all lines must use.
  bool skip_ = false;             // The next record is the header.
  bool started_ = false;          // The binary header has been read.
  bool ended_ = false;            // The end-of-data marker has been read.
};

class CopyWriter {
 public:
  CopyWriter(CopyOptions options, std::vector<CopyColumn> columns, const FormatOptions* format)
      : options_(std::move(options)), columns_(std::move(columns)), format_(*format) {}

  // These return the bytes that precede and follow the rows. Either may be empty.
  std::string Header() const;
  std::string Trailer() const;
  std::string Write(const Row& row) const;

 private:
  void AppendText(absl::string_view text, std::string* out) const;
  void AppendCsv(absl::string_view text, bool force_quote, std::string* out) const;
  std::string WriteBinary(const Row& row) const;

  const CopyOptions options_;
  const std::vector<CopyColumn> columns_;
  const FormatOptions& format_;
};

}  // namespace sql

#endif  // SQL_COMMANDS_COPY_COPY_FORMAT_H_
