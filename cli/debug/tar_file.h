// TarFile: writes a new tar archive, compressed with gzip, that only its owner can read.
//
// Guarantee:   it replaces no file, and the destructor removes an archive that was not finished.
#ifndef CLI_DEBUG_TAR_FILE_H_
#define CLI_DEBUG_TAR_FILE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

struct gzFile_s;  // NOLINT(readability-identifier-naming): it is zlib's.

namespace cli {

class TarFile {
 public:
  // Creates the archive. All its members get the modification time `time`, in Unix seconds.
  static absl::StatusOr<std::unique_ptr<TarFile>> Create(const std::string& path, int64_t time);
  ~TarFile();
  TarFile(const TarFile&) = delete;
  TarFile& operator=(const TarFile&) = delete;

  // Appends a file to the archive. Its name must have fewer than 100 bytes.
  absl::Status Add(const std::string& name, absl::string_view content);
  absl::Status Finish();

 private:
  TarFile(std::string path, int64_t time) : path_(std::move(path)), time_(time) {}
  absl::Status Write(absl::string_view bytes);

  const std::string path_;
  const int64_t time_;
  gzFile_s* file_ = nullptr;
  bool finished_ = false;
};

}  // namespace cli

#endif  // CLI_DEBUG_TAR_FILE_H_
