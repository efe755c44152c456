#include "simulation/nodes/servers/simulated_dialer.h"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/servers/server_node.h"

namespace simulation {

using runtime::Task;

namespace {

constexpr size_t kPipeBytesMax = 256 << 10;
constexpr runtime::Duration kPipeDelayMean = std::chrono::microseconds(300);

// One direction of a connection.
struct Pipe {
  void Close() {
    closed = true;
    readable.Set(true);
    writable.Set(true);
  }

  std::string bytes;
  bool closed = false;
  simulated::Completion<bool> readable;
  simulated::Completion<bool> writable;
};

class PipeEnd final : public runtime::ByteStream {
 public:
  PipeEnd(simulated::Universe* universe, const double* breaks, std::shared_ptr<Pipe> in,
          std::shared_ptr<Pipe> out)
      : universe_(*universe), breaks_(breaks), in_(std::move(in)), out_(std::move(out)) {}
  // A crash runs it, in the middle of which no task may be woken.
  ~PipeEnd() override {
    universe_.scheduler().After(kPipeDelayMean, [in = in_, out = out_] {
      in->Close();
      out->Close();
    });
  }

  Task<absl::StatusOr<std::string>> Read(size_t bytes_max) override {
    while (in_->bytes.empty() && !in_->closed) {
      in_->readable = {};
      CO_RETURN_IF_ERROR(co_await in_->readable.Wait());
      CO_RETURN_IF_ERROR(
          co_await runtime::SleepFor(universe_.random().Exponential(kPipeDelayMean)));
    }
    std::string bytes = in_->bytes.substr(0, bytes_max);
    in_->bytes.erase(0, bytes_max);
    in_->writable.Set(true);
    co_return bytes;
  }

  Task<absl::Status> Write(std::string bytes) override {
    while (out_->bytes.size() >= kPipeBytesMax && !out_->closed) {
      out_->writable = {};
      CO_RETURN_IF_ERROR(co_await out_->writable.Wait());
    }
    if (breaks_ != nullptr && universe_.random().Chance(*breaks_)) {
      in_->bytes.clear();
      in_->Close();
      out_->Close();
    }
    if (out_->closed) co_return absl::UnavailableError("the connection is broken");
    out_->bytes += bytes;
    out_->readable.Set(true);
    co_return absl::OkStatus();
  }

  Task<absl::Status> StartTls() override { co_return absl::FailedPreconditionError("no TLS"); }
  bool tls() const override { return false; }
  bool can_start_tls() const override { return false; }
  const std::string& peer() const override { return peer_; }
  bool local() const override { return true; }

 private:
  simulated::Universe& universe_;
  const double* const breaks_;
  const std::shared_ptr<Pipe> in_;
  const std::shared_ptr<Pipe> out_;
  const std::string peer_ = "simulated";
};

Task<absl::StatusOr<std::unique_ptr<runtime::ByteStream>>> DialNode(simulated::Universe* universe,
                                                                    const double* breaks,
                                                                    runtime::DialRequest request) {
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kPipeDelayMean));
  const auto machine = universe->nodes().find(runtime::NodeId(request.port));
  ServerNode* const node =
      machine == universe->nodes().end() ? nullptr : FindServerNode(*machine->second);
  if (node == nullptr || node->node() == nullptr)
    co_return absl::UnavailableError("the connection was refused");
  const auto up = std::make_shared<Pipe>();
  const auto down = std::make_shared<Pipe>();
  node->Accept(std::make_unique<PipeEnd>(universe, breaks, up, down));
  co_return std::make_unique<PipeEnd>(universe, breaks, down, up);
}

}  // namespace

runtime::Dialer SimulatedDialer(simulated::Universe* universe, const double* breaks) {
  return std::bind_front(DialNode, universe, breaks);
}

}  // namespace simulation
