#include "cli/result_file.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/match.h"

namespace cli {

absl::Status ResultFile::Open(const std::string& path) {
  if (path.empty()) return absl::OkStatus();
  path_ = path;
  file_.open(path, std::ios::app);
  return file_ ? absl::OkStatus() : absl::InvalidArgumentError("cannot write " + path);
}

absl::Status ResultFile::Write(const std::string& text) {
  if (!is_open()) return absl::OkStatus();
  std::error_code ignored;  // A pipe has no size.
  std::filesystem::resize_file(path_, 0, ignored);
  return file_ << text << std::flush ? absl::OkStatus()
                                     : absl::InvalidArgumentError("cannot write " + path_);
}

absl::Status CheckOwnFile(const std::string& path, const std::string& mark) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored) || std::filesystem::is_empty(path, ignored))
    return absl::OkStatus();
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (absl::StrContains(line, mark)) return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      path + " exists, and this command has not made it; move it, or write elsewhere");
}

}  // namespace cli
