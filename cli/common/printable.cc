#include "cli/common/printable.h"

#include <unistd.h>

#include "absl/strings/str_format.h"

namespace cli {

std::string Printable(absl::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    const auto next = static_cast<unsigned char>(i + 1 < text.size() ? text[i + 1] : 0);
    if (byte == '\r') {
      out += "\\r";
    } else if ((byte < 0x20 && byte != '\n' && byte != '\t') || byte == 0x7F) {
      absl::StrAppendFormat(&out, "\\x%02X", byte);
    } else if (byte == 0xC2 && next >= 0x80 && next <= 0x9F) {  // The C1 controls in UTF-8.
      absl::StrAppendFormat(&out, "\\u%04X", next);
      ++i;
    } else {
      out += text[i];
    }
  }
  return out;
}

std::string ForStandardOutput(absl::string_view text) {
  static const bool terminal = isatty(STDOUT_FILENO) != 0;
  return terminal ? Printable(text) : std::string(text);
}

}  // namespace cli
