#include "cli/import/text_file.h"

#include <fcntl.h>
#include <iconv.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/file_descriptor.h"
#include "sql/engine/types/text/utf8.h"

namespace cli {

namespace {

// Returns the number of the line that follows `before`.
size_t LineAfter(absl::string_view before) {
  return 1 + std::max(std::ranges::count(before, '\n'), std::ranges::count(before, '\r'));
}

size_t FirstNonAscii(absl::string_view text) {
  return std::ranges::find_if_not(text, absl::ascii_isascii) - text.begin();
}

// Whether some run of bytes beyond ASCII is valid UTF-8, which is rare in one-byte encodings.
bool HasUtf8Letters(absl::string_view text) {
  while (!(text = text.substr(FirstNonAscii(text))).empty()) {
    const size_t length = std::ranges::find_if(text, absl::ascii_isascii) - text.begin();
    if (sql::CheckText(text.substr(0, length)).ok()) return true;
    text.remove_prefix(length);
  }
  return false;
}

// Returns "" if the contents do not tell.
std::string DetectEncoding(absl::string_view bytes) {
  if (absl::StartsWith(bytes, absl::string_view("\xFF\xFE\0\0", 4))) return "UTF-32LE";
  if (absl::StartsWith(bytes, absl::string_view("\0\0\xFE\xFF", 4))) return "UTF-32BE";
  if (absl::StartsWith(bytes, "\xFF\xFE") || bytes.find('\0') == 1) return "UTF-16LE";
  if (absl::StartsWith(bytes, "\xFE\xFF") || bytes.find('\0') == 0) return "UTF-16BE";
  return FirstNonAscii(bytes) == bytes.size() || HasUtf8Letters(bytes) ? "UTF-8" : "";
}

absl::StatusOr<std::string> ToUtf8(absl::string_view bytes, const std::string& encoding) {
  iconv_t converter = iconv_open("UTF-8", encoding.c_str());
  if (reinterpret_cast<intptr_t>(converter) == -1) {
    return absl::InvalidArgumentError(
        absl::StrCat("there is no encoding ", encoding, "; iconv --list shows the names"));
  }
  std::string text;
  char* in = const_cast<char*>(bytes.data());
  size_t left = bytes.size();
  for (bool more = true; more;) {
    char buffer[1 << 14];
    char* out = buffer;
    size_t room = sizeof(buffer);
    more = iconv(converter, &in, &left, &out, &room) == ~size_t{0} && errno == E2BIG;
    text.append(buffer, out);
  }
  iconv_close(converter);
  if (left == 0) return text;
  return absl::InvalidArgumentError(absl::StrCat("line ", LineAfter(text), " is not valid ",
                                                 encoding,
                                                 "; name the file's encoding with --encoding"));
}

}  // namespace

std::string Excerpt(absl::string_view text) {
  size_t length = std::min({text.size(), text.find_first_of("\r\n"), size_t{48}});
  while (length < text.size() && (text[length] & 0xC0) == 0x80) ++length;
  return absl::StrCat("\"", text.substr(0, length), length < text.size() ? "...\"" : "\"");
}

absl::StatusOr<std::unique_ptr<TextFile>> TextFile::Open(const std::string& path,
                                                         const std::string& encoding) {
  auto file = std::make_unique<TextFile>();
  file->encoding_ = encoding;
  RETURN_IF_ERROR(file->Load(path));
  RETURN_IF_ERROR(file->Decode());
  return file;
}

TextFile::~TextFile() {
  if (!mapped_.empty()) munmap(const_cast<char*>(mapped_.data()), mapped_.size());
}

absl::Status TextFile::Load(const std::string& path) {
  const auto failure = [] { return absl::NotFoundError(std::generic_category().message(errno)); };
  const real::FileDescriptor file(path == "-" ? dup(STDIN_FILENO)
                                              : open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat facts = {};
  if (!file.open() || fstat(file.number(), &facts) != 0) return failure();
  const void* const start =
      path == "-" ? MAP_FAILED
                  : mmap(nullptr, facts.st_size, PROT_READ, MAP_PRIVATE, file.number(), 0);
  if (start != MAP_FAILED) {
    text_ = mapped_ = absl::string_view(static_cast<const char*>(start), facts.st_size);
    return absl::OkStatus();
  }
  char buffer[1 << 16];
  while (const ssize_t count = read(file.number(), buffer, sizeof(buffer))) {
    if (count < 0) return failure();
    owned_.append(buffer, count);
  }
  text_ = owned_;
  return absl::OkStatus();
}

absl::Status TextFile::Decode() {
  if (absl::StartsWith(text_, "PK\x03\x04") || absl::StartsWith(text_, "\xD0\xCF\x11\xE0")) {
    return absl::InvalidArgumentError("this is a workbook or an archive; save the sheet as CSV");
  }
  if (absl::StartsWith(text_, "\x1F\x8B")) {
    return absl::InvalidArgumentError("the file is compressed; unpack it with gunzip");
  }
  if (encoding_.empty()) encoding_ = DetectEncoding(text_);
  const bool guessed = encoding_.empty();
  if (guessed) encoding_ = "Windows-1252";
  if (encoding_ != "UTF-8" || !sql::CheckText(text_).ok()) {
    ASSIGN_OR_RETURN(owned_, ToUtf8(text_, encoding_));
    text_ = owned_;
  }
  while (absl::ConsumePrefix(&text_, "\xEF\xBB\xBF")) {
  }
  absl::ConsumeSuffix(&text_, "\x1A");  // The end-of-file mark of DOS.
  if (const size_t zero = text_.find('\0'); zero != absl::string_view::npos) {
    return absl::InvalidArgumentError(absl::StrCat("line ", LineAfter(text_.substr(0, zero)),
                                                   " has a zero byte, so this is not a text file"));
  }
  if (guessed) {
    const size_t word = text_.find_last_of("\r\n\t ,;", FirstNonAscii(text_)) + 1;
    doubt_ =
        absl::StrCat("The encoding is a guess. Line ", LineAfter(text_.substr(0, word)), " has ",
                     Excerpt(text_.substr(word)), "; if that is wrong, use --encoding.");
  }
  return absl::OkStatus();
}

}  // namespace cli
