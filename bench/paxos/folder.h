// Folder: a temporary directory. The destructor deletes it with its contents.
#ifndef BENCH_PAXOS_FOLDER_H_
#define BENCH_PAXOS_FOLDER_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace bench {

class Folder {
 public:
  // Creates a directory in the existing `parent`, or in the system's temporary directory if
  // `parent` is empty. Returns UNAVAILABLE on failure.
  static absl::StatusOr<Folder> Make(const std::string& parent);
  Folder(Folder&& other) noexcept;
  Folder& operator=(Folder&&) = delete;
  ~Folder();

  const std::string& path() const { return path_; }
  // Creates a subdirectory and returns its path.
  std::string Sub(absl::string_view name) const;
  // Deletes a subdirectory with its contents.
  void Remove(absl::string_view name) const;

 private:
  explicit Folder(std::string path) : path_(std::move(path)) {}

  std::string path_;  // Empty after a move.
};

}  // namespace bench

#endif  // BENCH_PAXOS_FOLDER_H_
