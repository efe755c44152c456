#include "cli/debug/tar_file.h"

#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>
#include <cstddef>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

constexpr size_t kTarBlockBytes = 512;

absl::Status CannotWriteTar(const std::string& path) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot write ", path, ": ", std::strerror(errno)));
}

// Returns the header of a regular file, in the ustar format of POSIX.
std::string TarHeader(const std::string& name, size_t bytes, int64_t time) {
  std::string header(kTarBlockBytes, '\0');
  const auto set = [&header](size_t offset, const std::string& field) {
    header.replace(offset, field.size(), field);
  };
  set(0, name);
  set(100, "0000600");  // The mode.
  set(108, "0000000");  // The owner.
  set(116, "0000000");  // The group.
  set(124, absl::StrFormat("%011o", bytes));
  set(136, absl::StrFormat("%011o", time));
  set(148, "        ");  // The checksum counts its own field as blanks.
  set(156, "0");         // The type.
  set(257, "ustar");
  set(263, "00");  // The version.
  unsigned checksum = 0;
  for (const char byte : header) checksum += static_cast<unsigned char>(byte);
  set(148, absl::StrFormat("%06o", checksum) + '\0');
  return header;
}

}  // namespace

absl::StatusOr<std::unique_ptr<TarFile>> TarFile::Create(const std::string& path, int64_t time) {
  const int descriptor = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (descriptor < 0) return CannotWriteTar(path);
  std::unique_ptr<TarFile> archive(new TarFile(path, time));
  archive->file_ = gzdopen(descriptor, "wb");
  if (archive->file_ != nullptr) return archive;
  close(descriptor);
  return CannotWriteTar(path);
}

TarFile::~TarFile() {
  if (file_ != nullptr) gzclose(file_);
  if (!finished_) unlink(path_.c_str());
}

absl::Status TarFile::Write(absl::string_view bytes) {
  const bool written = gzfwrite(bytes.data(), 1, bytes.size(), file_) == bytes.size();
  return written ? absl::OkStatus() : CannotWriteTar(path_);
}

absl::Status TarFile::Add(const std::string& name, absl::string_view content) {
  CHECK_LT(name.size(), 100u) << name;
  RETURN_IF_ERROR(Write(TarHeader(name, content.size(), time_)));
  RETURN_IF_ERROR(Write(content));
  const size_t padding = (kTarBlockBytes - (content.size() % kTarBlockBytes)) % kTarBlockBytes;
  return Write(std::string(padding, '\0'));
}

absl::Status TarFile::Finish() {
  RETURN_IF_ERROR(Write(std::string(2 * kTarBlockBytes, '\0')));
  finished_ = gzclose(std::exchange(file_, nullptr)) == Z_OK;
  return finished_ ? absl::OkStatus() : CannotWriteTar(path_);
}

}  // namespace cli
