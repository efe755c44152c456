// Http2Calls: makes calls of one gRPC method over and over on a connection, with next to no work: what
// loads a server whose clients share its two cores must not need more of them than it does.
//
// Place:     made and used by one thread. It writes HTTP/2 by hand: as much of RFC 9113 and RFC 7541
//            as a client needs that sends small requests and reads no headers.
// Counts:    a call is answered when its stream has ended after some data; a gRPC error comes
//            without data, and is fatal here.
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
  // Connects to 127.0.0.1:`port`, for calls of `path` ("/package.Service/Method"). CHECKs that it
  // can.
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
  // Takes what has arrived without waiting, and gives the answers that are whole by it.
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
  int64_t window_ = 65'535;  // What may be sent on the connection.
  struct Waiting {
    int caller;
    std::string data;
  };
  std::deque<Waiting> waiting_;      // Requests that did not fit.
  std::map<uint32_t, Answer> open_;  // By stream; with gRPC's frame around the message.
};

}  // namespace bench

#endif  // BENCH_PAXOS_HTTP2_CALLS_H_
