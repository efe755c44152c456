#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/commands/copy/copy_format.h"
#include "sql/types/error.h"
#include "sql/types/utf8.h"

namespace sql {
namespace {

// The maximum size of one row in bytes. It admits the largest bytea in hexadecimal.
constexpr size_t kRecordMax = size_t{600} << 20;
constexpr absl::string_view kSignature("PGCOPY\n\xff\r\n\0", 11);

int HexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  const char lower = absl::ascii_tolower(static_cast<unsigned char>(c));
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

// Parses a byte value of up to `digits` digits in `base`, and advances `*at` past them.
char ReadCode(absl::string_view text, int base, size_t digits, size_t* at) {
  int code = 0;
  for (size_t i = 0; i < digits && *at < text.size(); ++i, ++*at) {
    const int digit = HexDigit(text[*at]);
    if (digit < 0 || digit >= base) break;
    code = code * base + digit;
  }
  return static_cast<char>(code);
}

// Decodes the escape at `*at`, just after a backslash, and advances `*at` past it.
char Unescape(absl::string_view text, size_t* at) {
  const char c = text[(*at)++];
  switch (c) {
    case 'b':
      return '\b';
    case 'f':
      return '\f';
    case 'n':
      return '\n';
    case 'r':
      return '\r';
    case 't':
      return '\t';
    case 'v':
      return '\v';
    case 'x':
      if (*at < text.size() && HexDigit(text[*at]) >= 0) return ReadCode(text, 16, 2, at);
      return c;
    default:
      if (c < '0' || c > '7') return c;
      --*at;
      return ReadCode(text, 8, 3, at);
  }
}

template <typename Integer>
Integer BigEndian(absl::string_view bytes, size_t at) {
  uint64_t value = 0;
  for (size_t i = 0; i < sizeof(Integer); ++i) {
    value = value << 8 | static_cast<uint8_t>(bytes[at + i]);
  }
  return static_cast<Integer>(value);
}

}  // namespace

absl::Status CopyReader::Bad(absl::string_view message) const {
  return SqlError({.sqlstate = sqlstate::kBadCopyFormat,
                   .message = std::string(message),
                   .detail = absl::StrCat("COPY, line ", line_)});
}

absl::Status CopyReader::Add(absl::string_view piece, std::vector<Row>* rows) {
  if (ended_ && options_.format != CopyOptions::Format::kBinary) return absl::OkStatus();
  buffer_.append(piece.data(), piece.size());
  RETURN_IF_ERROR(options_.format == CopyOptions::Format::kBinary ? ReadBinary(rows)
                                                                  : ReadRecords(false, rows));
  buffer_.erase(0, begin_);
  looked_ -= std::min(looked_, begin_);
  begin_ = 0;
  if (buffer_.size() <= kRecordMax) return absl::OkStatus();
  return SqlError(sqlstate::kLimitExceeded,
                  absl::StrCat("a row of COPY is longer than ", kRecordMax, " bytes"));
}

absl::Status CopyReader::Finish(std::vector<Row>* rows) {
  if (options_.format != CopyOptions::Format::kBinary) return ReadRecords(true, rows);
  if (ended_ || (started_ && begin_ == buffer_.size())) return absl::OkStatus();
  return Bad("unexpected EOF in COPY data");
}

// --- Text and csv ---

absl::Status CopyReader::FindLineBreak() {
  for (looked_ = std::max(looked_, begin_); looked_ < buffer_.size(); ++looked_) {
    const char c = buffer_[looked_];
    const bool is_break = c == '\n' || c == '\r';
    if (options_.format == CopyOptions::Format::kText) {
      if (is_break && !escaped_) break;
      // The marker \. has to be alone on its line.
      if ((c == '.' && escaped_ && looked_ != begin_ + 1) ||
          (looked_ == begin_ + 2 && buffer_.compare(begin_, 2, "\\.") == 0)) {
        return Bad("end-of-copy marker corrupt");
      }
      escaped_ = c == '\\' && !escaped_;
    } else if (escaped_) {
      escaped_ = false;
    } else if (in_quotes_ && c == options_.escape && options_.escape != options_.quote) {
      escaped_ = true;
    } else if (c == options_.quote) {
      in_quotes_ = !in_quotes_;
    } else if (is_break && !in_quotes_) {
      break;
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<size_t> CopyReader::MeasureLineBreak(bool last) {
  absl::string_view found = buffer_[looked_] == '\n' ? "\n" : "\r";
  if (found == "\r" && line_break_.size() != 1) {
    if (looked_ + 1 == buffer_.size() && !last) return 0;
    if (buffer_.compare(looked_, 2, "\r\n") == 0) found = "\r\n";
  }
  if (line_break_.empty()) line_break_ = found;
  if (found == line_break_) return found.size();
  return Bad(absl::StrCat(options_.format == CopyOptions::Format::kCsv ? "unquoted " : "literal ",
                          found == "\n" ? "newline" : "carriage return", " found in data"));
}

absl::Status CopyReader::ReadRecords(bool last, std::vector<Row>* rows) {
  for (; !ended_ && begin_ < buffer_.size(); ++line_) {
    RETURN_IF_ERROR(FindLineBreak());
    size_t break_length = 0;
    if (looked_ < buffer_.size()) {
      ASSIGN_OR_RETURN(break_length, MeasureLineBreak(last));
    }
    if (break_length == 0 && !last) break;
    if (in_quotes_) return Bad("unterminated CSV quoted field");
    const absl::string_view line = absl::string_view(buffer_).substr(begin_, looked_ - begin_);
    begin_ = looked_ + break_length;
    ended_ = line == "\\.";
    if (!ended_) RETURN_IF_ERROR(ReadRecord(line, rows));
  }
  if (last && skip_) return ReadRecord("", rows);  // The header is missing.
  return absl::OkStatus();
}

absl::Status CopyReader::ReadRecord(absl::string_view line, std::vector<Row>* rows) {
  RETURN_IF_ERROR(CheckText(line));
  std::vector<Field> fields =
      options_.format == CopyOptions::Format::kText ? SplitText(line) : SplitCsv(line);
  // Escapes can produce any byte, so validate the decoded fields too.
  if (absl::StrContains(line, '\\')) {
    for (const Field& field : fields) {
      if (!field.null) RETURN_IF_ERROR(CheckText(field.text));
    }
  }
  if (std::exchange(skip_, false)) {
    return options_.match_header ? MatchHeader(fields) : absl::OkStatus();
  }
  ASSIGN_OR_RETURN(Row row, ToRow(std::move(fields)));
  rows->push_back(std::move(row));
  return absl::OkStatus();
}

absl::Status CopyReader::MatchHeader(const std::vector<Field>& fields) const {
  if (fields.size() != columns_.size()) {
    return Bad(absl::StrCat("wrong number of fields in header line: got ", fields.size(),
                            ", expected ", columns_.size()));
  }
  for (size_t i = 0; i < fields.size(); ++i) {
    if (!fields[i].null && fields[i].text == columns_[i].name) continue;
    return Bad(absl::StrCat("column name mismatch in header line field ", i + 1, ": got \"",
                            fields[i].text, "\", expected \"", columns_[i].name, "\""));
  }
  return absl::OkStatus();
}

std::vector<CopyReader::Field> CopyReader::SplitText(absl::string_view line) const {
  std::vector<Field> fields(1);
  size_t begin = 0;  // The offset of the current field in `line`.
  for (size_t at = 0;;) {
    if (at == line.size() || line[at] == options_.delimiter) {
      fields.back().null = line.substr(begin, at - begin) == options_.null;
      if (at == line.size()) return fields;
      fields.emplace_back();
      begin = ++at;
    } else if (line[at] == '\\' && at + 1 < line.size()) {
      ++at;
      fields.back().text += Unescape(line, &at);
    } else {
      fields.back().text += line[at++];
    }
  }
}

std::vector<CopyReader::Field> CopyReader::SplitCsv(absl::string_view line) const {
  std::vector<Field> fields(1);
  bool quoted = false;  // A field that is even partly quoted is never null.
  bool inside = false;
  for (size_t at = 0;; ++at) {
    if (at == line.size() || (!inside && line[at] == options_.delimiter)) {
      fields.back().null = !quoted && fields.back().text == options_.null;
      if (at >= line.size()) return fields;
      fields.emplace_back();
      quoted = false;
      continue;
    }
    const char c = line[at];
    const bool more = at + 1 < line.size();
    if (inside && c == options_.escape && more &&
        (line[at + 1] == options_.quote || line[at + 1] == options_.escape)) {
      fields.back().text += line[++at];
    } else if (c == options_.quote) {
      inside = !inside;
      quoted = true;
    } else {
      fields.back().text += c;
    }
  }
}

absl::StatusOr<Row> CopyReader::ToRow(std::vector<Field> fields) const {
  if (fields.size() < columns_.size()) {
    return Bad(absl::StrCat("missing data for column \"", columns_[fields.size()].name, "\""));
  }
  if (fields.size() > columns_.size() && !(columns_.empty() && fields.front().text.empty())) {
    return Bad("extra data after last expected column");
  }
  Row row(columns_.size());
  for (size_t i = 0; i < columns_.size(); ++i) {
    const CopyColumn& column = columns_[i];
    const bool is_null = fields[i].null ? !column.force_not_null
                                        : column.force_null && fields[i].text == options_.null;
    if (is_null) continue;
    ASSIGN_OR_RETURN(row[i], ToColumn(i, FromText(column.type, fields[i].text, format_)));
  }
  return row;
}

absl::StatusOr<Datum> CopyReader::ToColumn(size_t column, absl::StatusOr<Datum> value) const {
  const Type& type = columns_[column].type;
  if (value.ok() && type.modifier >= 0)
    value = ApplyModifier(type, *std::move(value), /*cut=*/false);
  if (value.ok()) return value;
  ErrorReport report = ReportOf(value.status());
  report.detail = absl::StrCat("COPY, line ", line_, ", column ", columns_[column].name);
  return SqlError(std::move(report));
}

// --- Binary ---

absl::Status CopyReader::ReadBinary(std::vector<Row>* rows) {
  if (!started_) {
    ASSIGN_OR_RETURN(started_, ReadBinaryHeader());
    if (!started_) return absl::OkStatus();
  }
  for (bool more = true; more && !ended_;) {
    ASSIGN_OR_RETURN(more, ReadBinaryRow(rows));
  }
  if (ended_ && begin_ < buffer_.size()) return Bad("received copy data after EOF marker");
  return absl::OkStatus();
}

// Returns false if the header is still incomplete.
absl::StatusOr<bool> CopyReader::ReadBinaryHeader() {
  const size_t fixed = kSignature.size() + 8;
  if (buffer_.size() < fixed) return false;
  if (absl::string_view(buffer_).substr(0, kSignature.size()) != kSignature) {
    return Bad("COPY file signature not recognized");
  }
  if (BigEndian<uint16_t>(buffer_, kSignature.size()) != 0) {
    return Bad("unrecognized critical flags in COPY file header");
  }
  const uint32_t extension = BigEndian<uint32_t>(buffer_, fixed - 4);
  if (extension > kRecordMax) return Bad("invalid COPY file header (wrong length)");
  if (buffer_.size() < fixed + extension) return false;
  begin_ = fixed + extension;
  return true;
}

absl::StatusOr<bool> CopyReader::ReadBinaryRow(std::vector<Row>* rows) {
  size_t at = begin_;
  if (buffer_.size() - at < 2) return false;
  const int16_t count = BigEndian<int16_t>(buffer_, at);
  at += 2;
  if (count == -1) {
    ended_ = true;
    begin_ = at;
    return false;
  }
  if (count < 0 || static_cast<size_t>(count) != columns_.size()) {
    return Bad(absl::StrCat("row field count is ", count, ", expected ", columns_.size()));
  }
  Row row(columns_.size());
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (buffer_.size() - at < 4) return false;
    const int32_t length = BigEndian<int32_t>(buffer_, at);
    at += 4;
    if (length == -1) continue;
    if (length < 0) return Bad("invalid field size");
    if (buffer_.size() - at < static_cast<size_t>(length)) return false;
    ASSIGN_OR_RETURN(
        row[i],
        ToColumn(i, FromBinary(columns_[i].type, absl::string_view(buffer_).substr(at, length))));
    at += static_cast<size_t>(length);
  }
  begin_ = at;
  ++line_;
  rows->push_back(std::move(row));
  return true;
}

}  // namespace sql
