// MakePrivateFolder(): creates a folder that only the user of this process can enter.
#ifndef RUNTIME_REAL_FILES_PRIVATE_FOLDER_H_
#define RUNTIME_REAL_FILES_PRIVATE_FOLDER_H_

#include <sys/stat.h>

#include <cerrno>
#include <string>

#include "absl/status/status.h"

namespace real {

// A folder that exists keeps its mode, because others may have been given access on purpose.
inline absl::Status MakePrivateFolder(const std::string& path) {
  if (mkdir(path.c_str(), S_IRWXU) == 0) return absl::OkStatus();
  const int error = errno;
  return error == EEXIST ? absl::OkStatus() : absl::ErrnoToStatus(error, "cannot create " + path);
}

}  // namespace real

#endif  // RUNTIME_REAL_FILES_PRIVATE_FOLDER_H_
