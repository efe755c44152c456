#include "runtime/real/process/server_process.h"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "runtime/base/check.h"
#include "runtime/real/process/output_queue.h"

namespace real {
namespace {

std::FILE* StreamInto(OutputQueue* queue, int buffering) {
  cookie_io_functions_t functions{};
  functions.write = [](void* cookie, const char* bytes, size_t size) {
    static_cast<OutputQueue*>(cookie)->AddText({bytes, size});
    return static_cast<ssize_t>(size);
  };
  std::FILE* const stream = fopencookie(queue, "w", functions);
  CHECK(stream != nullptr);
  std::setvbuf(stream, nullptr, buffering, BUFSIZ);
  return stream;
}

}  // namespace

void SurviveBrokenStreams() {
  for (const int signal : {SIGPIPE, SIGXFSZ}) {
    // Unlike SIG_IGN, a handler is not passed on to a pager or another child.
    if (std::signal(signal, [](int) {}) == SIG_IGN) std::signal(signal, SIG_IGN);
  }
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    // open() returns the lowest free number.
    if (fcntl(stream, F_GETFD) < 0) (void)open("/dev/null", O_RDWR);
  }
}

void QueueStandardStreams() {
  std::fflush(stdout);
  // In glibc these are ordinary variables.
  stdout = StreamInto(OutputQueue::StandardOutput().get(), _IOFBF);
  stderr = StreamInto(OutputQueue::StandardError().get(), _IONBF);
}

}  // namespace real
