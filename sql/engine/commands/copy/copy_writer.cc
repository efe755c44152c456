#include "sql/engine/commands/copy/copy_format.h"

namespace sql {
namespace {

template <typename Integer>
void AppendBigEndian(Integer value, std::string* out) {
  for (int shift = 8 * (static_cast<int>(sizeof(Integer)) - 1); shift >= 0; shift -= 8) {
    out->push_back(static_cast<char>(static_cast<uint64_t>(value) >> shift));
  }
}

}  // namespace

std::string CopyWriter::Header() const {
  if (options_.format == CopyOptions::Format::kBinary) {
    return std::string("PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0", 19);
  }
  if (!options_.header) return "";
  std::string line;
  for (const CopyColumn& column : columns_) {
    if (!line.empty()) line += options_.delimiter;
    options_.format == CopyOptions::Format::kCsv
        ? AppendCsv(column.name, /*force_quote=*/false, &line)
        : AppendText(column.name, &line);
  }
  return line + "\n";
}

std::string CopyWriter::Trailer() const {
  return options_.format == CopyOptions::Format::kBinary ? "\xff\xff" : "";
}

std::string CopyWriter::Write(const Row& row) const {
  if (options_.format == CopyOptions::Format::kBinary) return WriteBinary(row);
  std::string line;
  for (size_t i = 0; i < row.size(); ++i) {
    if (i > 0) line += options_.delimiter;
    if (row[i].is_null()) {
      line += options_.null;
      continue;
    }
    const std::string text = ToText(columns_[i].type, row[i], format_);
    options_.format == CopyOptions::Format::kCsv ? AppendCsv(text, columns_[i].force_quote, &line)
                                                 : AppendText(text, &line);
  }
  line += '\n';
  return line;
}

void CopyWriter::AppendText(absl::string_view text, std::string* out) const {
  for (const char c : text) {
    switch (c) {
      case '\b':
        *out += "\\b";
        break;
      case '\f':
        *out += "\\f";
        break;
      case '\n':
        *out += "\\n";
        break;
      case '\r':
        *out += "\\r";
        break;
      case '\t':
        *out += "\\t";
        break;
      case '\v':
        *out += "\\v";
        break;
      default:
        if (c == '\\' || c == options_.delimiter) *out += '\\';
        *out += c;
    }
  }
}

void CopyWriter::AppendCsv(absl::string_view text, bool force_quote, std::string* out) const {
  const char special[] = {options_.delimiter, options_.quote, '\n', '\r'};
  const bool quoted = force_quote || text == options_.null ||
                      (text == "\\." && columns_.size() == 1) ||
                      text.find_first_of(absl::string_view(special, 4)) != absl::string_view::npos;
  if (quoted) *out += options_.quote;
  for (const char c : text) {
    if (quoted && (c == options_.quote || c == options_.escape)) *out += options_.escape;
    *out += c;
  }
  if (quoted) *out += options_.quote;
}

std::string CopyWriter::WriteBinary(const Row& row) const {
  std::string bytes;
  AppendBigEndian(static_cast<int16_t>(row.size()), &bytes);
  for (size_t i = 0; i < row.size(); ++i) {
    if (row[i].is_null()) {
      AppendBigEndian(int32_t{-1}, &bytes);
      continue;
    }
    const std::string value = ToBinary(columns_[i].type, row[i]);
    AppendBigEndian(static_cast<int32_t>(value.size()), &bytes);
    bytes += value;
  }
  return bytes;
}

}  // namespace sql
