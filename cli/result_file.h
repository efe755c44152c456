// The files into which commands write their results.
#ifndef CLI_RESULT_FILE_H_
#define CLI_RESULT_FILE_H_

#include <fstream>
#include <string>

#include "absl/status/status.h"

namespace cli {

// A file that the user has named for a result. An earlier result stays until Write().
class ResultFile {
 public:
  // Fails if the file cannot be written. An empty path means that the user wants no file.
  absl::Status Open(const std::string& path);
  bool is_open() const { return file_.is_open(); }
  // Replaces the file's contents. Does nothing if no file is open.
  absl::Status Write(const std::string& text);

 private:
  std::string path_;
  std::ofstream file_;
};

// Fails if there is a file at `path`, and it lacks `mark`. Call it before replacing a file whose
// name the command has chosen.
absl::Status CheckOwnFile(const std::string& path, const std::string& mark);

}  // namespace cli

#endif  // CLI_RESULT_FILE_H_
