// A library for LD_PRELOAD that makes system calls fail, without changing any stored byte.
//
// ISOCHRON_DISK_FAULT names a file. While that exists, its one line selects the calls that fail:
//
//   CALLS ERRNO PATTERN OFFSET      for example: read,readdir 5 */store/*.ldb -1
//
// CALLS has some of read, access, readdir and sync. PATTERN is matched against the whole path. With
// an OFFSET other than -1, only a pread that covers this byte fails, as on a bad sector.
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <sstream>
#include <string>

namespace {

// Returns the line of the fault, or "".
std::string ReadFault() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nobody changes the environment.
  const char* const path = std::getenv("ISOCHRON_DISK_FAULT");
  const int file = path == nullptr ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return "";
  std::array<char, 1024> line{};
  syscall(SYS_read, file, line.data(), line.size() - 1);
  close(file);
  return line.data();
}

std::string PathOf(int file) {
  std::array<char, 4096> path{};
  const std::string link = "/proc/self/fd/" + std::to_string(file);
  return readlink(link.c_str(), path.data(), path.size() - 1) < 0 ? "" : path.data();
}

// The file is `path`, or else the descriptor `file`. Sets errno if the call has to fail.
bool Fails(const char* call, const char* path, int file, off_t begin = 0, size_t size = 0) {
  const int before = errno;
  const std::string fault = ReadFault();
  errno = before;
  if (fault.empty()) return false;
  std::string calls;
  std::string pattern;
  int error = 0;
  int64_t offset = 0;
  std::istringstream(fault) >> calls >> error >> pattern >> offset;
  const bool fails =
      ("," + calls + ",").find("," + std::string(call) + ",") != std::string::npos &&
      (offset < 0 || (offset >= begin && offset < begin + static_cast<off_t>(size))) &&
      fnmatch(pattern.c_str(), path == nullptr ? PathOf(file).c_str() : path, 0) == 0;
  errno = fails ? error : before;
  return fails;
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming,readability-inconsistent-declaration-parameter-name)
extern "C" {

ssize_t read(int file, void* bytes, size_t size) {
  return Fails("read", nullptr, file) ? -1 : syscall(SYS_read, file, bytes, size);
}

ssize_t pread(int file, void* bytes, size_t size, off_t offset) {
  if (Fails("read", nullptr, file, offset, size)) return -1;
  return syscall(SYS_pread64, file, bytes, size, offset);
}

int access(const char* path, int mode) noexcept {
  if (Fails("access", path, -1)) return -1;
  return static_cast<int>(syscall(SYS_faccessat, AT_FDCWD, path, mode));
}

dirent* readdir(DIR* listing) {
  static const auto next = reinterpret_cast<dirent* (*)(DIR*)>(dlsym(RTLD_NEXT, "readdir"));
  return Fails("readdir", nullptr, dirfd(listing)) ? nullptr : next(listing);
}

int fdatasync(int file) {
  return Fails("sync", nullptr, file) ? -1 : static_cast<int>(syscall(SYS_fdatasync, file));
}
}
// NOLINTEND(readability-identifier-naming,readability-inconsistent-declaration-parameter-name)
