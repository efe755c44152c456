// TextFile: the contents of a file as UTF-8, without a byte order mark.
//
// A regular UTF-8 file is mapped, so it may be larger than memory. Other input is held in memory.
#ifndef CLI_IMPORT_TEXT_FILE_H_
#define CLI_IMPORT_TEXT_FILE_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace cli {

class TextFile {
 public:
  // The path "-" means standard input. An empty `encoding` is detected from the contents.
  static absl::StatusOr<std::unique_ptr<TextFile>> Open(const std::string& path,
                                                        const std::string& encoding);
  TextFile() = default;
  ~TextFile();
  TextFile(const TextFile&) = delete;
  TextFile& operator=(const TextFile&) = delete;

  absl::string_view text() const { return text_; }
  const std::string& encoding() const { return encoding_; }
  // If the encoding is a guess, a sentence that lets the user check it. Otherwise empty.
  const std::string& doubt() const { return doubt_; }

 private:
  absl::Status Load(const std::string& path);
  absl::Status Decode();

  absl::string_view mapped_;
  std::string owned_;
  absl::string_view text_;
  std::string encoding_;
  std::string doubt_;
};

// Quotes the start of `text` for a message.
std::string Excerpt(absl::string_view text);

}  // namespace cli

#endif  // CLI_IMPORT_TEXT_FILE_H_
