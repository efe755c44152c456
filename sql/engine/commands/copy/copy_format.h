// Reads and writes PostgreSQL's COPY formats: text, CSV and binary.
#ifndef SQL_ENGINE_COMMANDS_COPY_COPY_FORMAT_H_
#define SQL_ENGINE_COMMANDS_COPY_COPY_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/syntax/trees/statement.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/charset.h"

namespace sql {

struct CopyOptions {
  enum class Format : uint8_t { kText, kCsv, kBinary };
  Format format = Format::kText;
  char delimiter = '\t';
  std::string null = "\\N";
  char quote = '"';
  char escape = '"';
  bool header = false;
  bool match_header = false;         // Whether the option HEADER MATCH was given.
  const Charset* charset = nullptr;  // Null without the option ENCODING, and in the binary format.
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

// Consecutive records of COPY data, without their line breaks.
struct CopyRecords {
  size_t size() const { return ends.size(); }

  std::string bytes = {};
  std::vector<size_t> ends = {};  // The end of each record in `bytes`.
  uint64_t first_line = 0;
};

// Finds the records in COPY data that arrives in pieces of any size.
class CopySplitter {
 public:
  CopySplitter(CopyOptions options, size_t columns)
      : options_(std::move(options)), columns_(columns) {}

  // Appends the records that `piece` completes. An error (22P04) names its line, and the records
  // before that line are appended.
  absl::Status Add(absl::string_view piece, CopyRecords* records);
  // Signals the end of the input and appends any remaining record.
  absl::Status Finish(CopyRecords* records);

 private:
  absl::Status SplitLines(bool last, CopyRecords* records);
  // Moves `looked_` to the next line break that is not quoted or escaped, or to the buffer's end.
  absl::Status FindLineBreak();
  // Returns the length of the line break at `looked_`, or 0 if more input is needed to know it.
  absl::StatusOr<size_t> MeasureLineBreak(bool last);

  absl::Status SplitBinary(CopyRecords* records);
  absl::StatusOr<bool> ReadBinaryHeader();
  absl::StatusOr<bool> ReadBinaryRecord(CopyRecords* records);

  void Append(absl::string_view record, CopyRecords* records);

  const CopyOptions options_;
  const size_t columns_;

  std::string buffer_;
  size_t begin_ = 0;   // The offset of the next record in `buffer_`.
  size_t looked_ = 0;  // How far the search for that record's end has come.
  bool in_quotes_ = false;
  bool escaped_ = false;
  uint64_t line_ = 1;
  absl::string_view line_break_;  // The first line's ending, which all lines must use.
  bool started_ = false;          // The binary header has been read.
  bool ended_ = false;            // The end-of-data marker has been read.
};

// Turns records into rows. Several threads may use it at once, if they may use `format`.
class CopyParser {
 public:
  // `format` must outlive this object.
  CopyParser(CopyOptions options, std::vector<CopyColumn> columns, const FormatOptions* format)
      : options_(std::move(options)), columns_(std::move(columns)), format_(*format) {}

  // Calls `take` with the row of each record but the header. An error names its line.
  absl::Status Parse(const CopyRecords& records, absl::FunctionRef<void(const Row&)> take) const;

 private:
  struct Field {
    absl::string_view text = {};
    bool null = false;
  };
  // The fields of one record. They point into the record, or into `decoded`.
  struct Fields {
    std::vector<Field> list;
    std::string decoded;  // It has room for the whole record, so it never moves.
  };

  absl::Status Split(absl::string_view record, Fields* fields) const;
  absl::Status SplitText(absl::string_view record, Fields* fields) const;
  void SplitCsv(absl::string_view record, Fields* fields) const;
  absl::Status MatchHeader(const std::vector<Field>& fields) const;
  // These overwrite the values of `*row`.
  absl::Status ToRow(const std::vector<Field>& fields, uint64_t line, Row* row) const;
  absl::Status BinaryToRow(absl::string_view record, uint64_t line, Row* row) const;
  // Fits a value to its column's length or precision. An error gets the line and the column.
  absl::Status SetColumn(size_t column, absl::StatusOr<Datum> value, uint64_t line, Row* row) const;

  const CopyOptions options_;
  const std::vector<CopyColumn> columns_;
  const FormatOptions& format_;
};

// The error for a line that breaks the format.
absl::Status BadCopyData(uint64_t line, absl::string_view message);

// Reads a number of the binary format.
template <typename Integer>
Integer CopyInteger(absl::string_view bytes, size_t at) {
  uint64_t value = 0;
  for (size_t i = 0; i < sizeof(Integer); ++i) {
    value = value << 8 | static_cast<uint8_t>(bytes[at + i]);
  }
  return static_cast<Integer>(value);
}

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

#endif  // SQL_ENGINE_COMMANDS_COPY_COPY_FORMAT_H_
