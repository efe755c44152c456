// MemoryStream: both ends of a client's connection, in memory and on one executor.
//
// It does not encrypt: StartTls() only makes tls() return true.
#ifndef TESTS_RUNTIME_MEMORY_STREAM_H_
#define TESTS_RUNTIME_MEMORY_STREAM_H_

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/channel.h"
#include "runtime/tasks/event.h"
#include "runtime/world/byte_stream.h"

namespace runtime {

struct MemoryStreamOptions {
  bool local = true;
  bool can_start_tls = false;
  std::string peer = "memory";
  // The buffer size in each direction. A writer waits while the buffer is full.
  size_t bytes_max = 1 << 20;
};

class MemoryStream final : public ByteStream {
 public:
  // Returns the server's end and the client's end of a new connection.
  static std::pair<std::unique_ptr<MemoryStream>, std::unique_ptr<MemoryStream>> MakePair(
      MemoryStreamOptions options = {});
  ~MemoryStream() override;

  Task<absl::StatusOr<std::string>> Read(size_t bytes_max) override;
  Task<absl::Status> Write(std::string bytes) override;
  size_t WriteAtOnce(absl::string_view bytes) override;
  Task<absl::Status> StartTls() override;
  bool tls() const override { return tls_; }
  bool can_start_tls() const override { return options_.can_start_tls && !tls_; }
  const std::string& peer() const override { return options_.peer; }
  bool local() const override { return options_.local; }

  // Removes and returns all received bytes, without waiting.
  std::string TakeAll();
  // Whether the other end has been closed.
  bool ended() const { return in_->closed; }

 private:
  // The buffer for one direction.
  struct Pipe {
    std::string bytes;
    bool closed = false;
    Event changed;
  };

  MemoryStream(MemoryStreamOptions options, std::shared_ptr<Pipe> in, std::shared_ptr<Pipe> out)
      : options_(options), in_(std::move(in)), out_(std::move(out)) {}

  const MemoryStreamOptions options_;
  const std::shared_ptr<Pipe> in_;
  const std::shared_ptr<Pipe> out_;
  bool tls_ = false;
};

// A listener that accepts MemoryStream connections.
class MemoryListener final : public StreamListener {
 public:
  // Opens a connection and returns the client's end.
  std::unique_ptr<MemoryStream> Connect(MemoryStreamOptions options = {});

  Task<absl::StatusOr<std::unique_ptr<ByteStream>>> Accept() override;

 private:
  Channel<std::unique_ptr<ByteStream>> waiting_{100};
};

inline std::pair<std::unique_ptr<MemoryStream>, std::unique_ptr<MemoryStream>>
MemoryStream::MakePair(MemoryStreamOptions options) {
  const auto to_server = std::make_shared<Pipe>();
  const auto to_client = std::make_shared<Pipe>();
  return {std::unique_ptr<MemoryStream>(new MemoryStream(options, to_server, to_client)),
          std::unique_ptr<MemoryStream>(new MemoryStream(options, to_client, to_server))};
}

inline MemoryStream::~MemoryStream() {
  for (const std::shared_ptr<Pipe>& pipe : {in_, out_}) {
    pipe->closed = true;
    pipe->changed.Set();
  }
}

inline Task<absl::StatusOr<std::string>> MemoryStream::Read(size_t bytes_max) {
  while (in_->bytes.empty() && !in_->closed) {
    in_->changed.Reset();
    CO_RETURN_IF_ERROR(co_await in_->changed.Wait());
  }
  const size_t size = std::min(bytes_max, in_->bytes.size());
  std::string bytes = in_->bytes.substr(0, size);
  in_->bytes.erase(0, size);
  in_->changed.Set();
  co_return bytes;
}

inline Task<absl::Status> MemoryStream::Write(std::string bytes) {
  while (out_->bytes.size() >= options_.bytes_max && !out_->closed) {
    out_->changed.Reset();
    CO_RETURN_IF_ERROR(co_await out_->changed.Wait());
  }
  if (out_->closed) co_return absl::UnavailableError("the other end has gone");
  out_->bytes += bytes;
  out_->changed.Set();
  co_return absl::OkStatus();
}

inline size_t MemoryStream::WriteAtOnce(absl::string_view bytes) {
  if (out_->closed || out_->bytes.size() >= options_.bytes_max) return 0;
  out_->bytes.append(bytes.data(), bytes.size());
  out_->changed.Set();
  return bytes.size();
}

inline Task<absl::Status> MemoryStream::StartTls() {
  if (!can_start_tls()) co_return absl::FailedPreconditionError("there is no certificate");
  tls_ = true;
  co_return absl::OkStatus();
}

inline std::string MemoryStream::TakeAll() {
  in_->changed.Set();
  return std::exchange(in_->bytes, std::string());
}

inline std::unique_ptr<MemoryStream> MemoryListener::Connect(MemoryStreamOptions options) {
  auto [server, client] = MemoryStream::MakePair(options);
  CHECK(waiting_.TrySend(std::move(server)).ok());
  return std::move(client);
}

inline Task<absl::StatusOr<std::unique_ptr<ByteStream>>> MemoryListener::Accept() {
  return waiting_.Receive();
}

}  // namespace runtime

#endif  // TESTS_RUNTIME_MEMORY_STREAM_H_
