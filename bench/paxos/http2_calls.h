// Http2Calls: a minimal client that calls one gRPC method repeatedly on one connection. It shares
// the processors with the server under test, so it must use very little CPU.
//
// Place:       single-threaded. It implements just enough HTTP/2 (RFC 9113, RFC 7541) to send small
//              requests, and does not parse response headers.
// Errors:      a call succeeds when its stream ends after some data. A gRPC error has no data, and
//              is fatal.
#ifndef BENCH_PAXOS_HTTP2_CALLS_H_
#define BENCH_PAXOS_HTTP2_CALLS_H_

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace bench {

class Http2Calls {
 public:
  // Connects to 127.0.0.1:`port` to call `path` ("/package.Service/Method"). Fails a CHECK if it
  // cannot connect.
  Http2Calls(int port, const std::string& path);
  ~Http2Calls();
  Http2Calls(const Http2Calls&) = delete;
  Http2Calls& operator=(const Http2Calls&) = delete;

  struct Answer {
    int caller;
    std::string message;
  };

  // Starts a call; it is written with the next Flush(). Its answer names `caller`.
  void Start(int caller, absl::string_view request);
  void Flush();
  // Reads the available bytes without blocking, and returns the replies that are now complete.
  std::vector<Answer> Read();

  int socket() const { return socket_; }

 private:
  struct Frame {
    uint8_t type;
    uint8_t flags;
    uint32_t stream;
    absl::string_view payload;
  };

  void AppendFrame(uint8_t type, uint8_t flags, uint32_t stream, absl::string_view payload);
  void AppendRequestHeaders();
  // Takes the first whole frame off `*bytes`.
  static bool TakeFrame(absl::string_view* bytes, Frame* frame);
  void Handle(const Frame& frame, std::vector<Answer>* answers);
  void End(uint32_t stream, std::vector<Answer>* answers);
  void SendWaiting();

  int socket_;
  const std::string path_;
  const std::string authority_;
  std::string in_;
  std::string out_;
  uint32_t next_stream_ = 1;
  int64_t window_ = 65'535;  // The connection's remaining send window, in bytes.
  struct Waiting {
    int caller;
    std::string data;
  };
  std::deque<Waiting> waiting_;      // Requests that wait for room in the send window.
  std::map<uint32_t, Answer> open_;  // Partial replies by stream id, with gRPC's message prefix.
};

}  // namespace bench

#endif  // BENCH_PAXOS_HTTP2_CALLS_H_
