#include "runtime/real/network/peer_stream.h"

#include <google/protobuf/message_lite.h>

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/real/network/wire.h"
#include "runtime/real/peer.pb.h"
#include "runtime/real/threads/loop.h"
#include "runtime/tasks/deadline.h"
#include "runtime/world/addressee.h"

namespace real {
namespace {

using isochron::runtime::Hello;
using runtime::Task;

constexpr absl::string_view kPreface = "isochron";
static_assert(kPreface.front() == PeerStream::kFirstLetter);

constexpr uint32_t kVersion = 1;
constexpr size_t kLengthBytes = 4;
constexpr size_t kReadBytes = 65536;
constexpr size_t kHelloBytesMax = 4096;

std::string LetterOf(Protection protection) {
  return std::string(1, static_cast<char>(protection));
}

const char* NameOf(Protection protection) {
  switch (protection) {
    case Protection::kCertificate:
      return "TLS certificates (--ca, --certificate, --key)";
    case Protection::kJoinSecret:
      return "a join secret (--join-secret)";
    case Protection::kPlain:
      return "plain text";
    default:
      return "an unknown protocol";
  }
}

absl::Status Mismatch(Protection theirs, Protection ours) {
  return absl::UnauthenticatedError(
      absl::StrCat("it uses ", NameOf(theirs), ", but this node uses ", NameOf(ours)));
}

// Uses OpenSSL's error text to distinguish a rejected certificate from a broken connection.
absl::Status ExplainHandshake(absl::Status error, Protection protection) {
  if (!absl::StrContains(error.message(), "certificate verify failed") &&
      !absl::StrContains(error.message(), " alert ")) {
    return error;
  }
  return absl::UnauthenticatedError(
      protection == Protection::kJoinSecret ? "it has a different join secret" : error.message());
}

Task<absl::StatusOr<std::unique_ptr<SocketStream>>> ConnectToAny(
    std::vector<SocketAddress> addresses, SocketPeer peer, SocketTls tls) {
  absl::StatusOr<std::unique_ptr<SocketStream>> socket;
  for (const SocketAddress& address : addresses) {
    socket = co_await runtime::WithTimeout(kConnectTimeout,
                                           SocketStream::Connect(address, peer, tls, kPeerSilence));
    if (socket.ok()) break;
  }
  if (absl::IsDeadlineExceeded(socket.status())) {
    co_return absl::UnavailableError("it does not answer");
  }
  co_return std::move(socket);
}

Hello Introduce(const Introduction& self) {
  Hello hello;
  hello.set_version(kVersion);
  hello.set_node(self.self.value());
  hello.set_loop(Loop::Current().number());
  hello.set_cluster(self.cluster);
  hello.set_edition(self.edition);
  hello.set_release(runtime::ReleaseNumber());
  hello.set_newest_level(runtime::NumberOf(runtime::kNewestLevel));
  return hello;
}

// A joining node of any release gives up at once on INVALID_ARGUMENT, and prints the reason.
absl::Status CheckRelease(const runtime::ClusterLevel& level, const Hello& caller) {
  runtime::Release release{.newest = runtime::LevelOf(caller.newest_level())};
  if (!level.is_set() || release.Reads(level.get())) return absl::OkStatus();
  if (!caller.release().empty()) release.number = caller.release();
  return absl::InvalidArgumentError(release.CheckReads(level.get(), "the cluster").message());
}

bool IsOfAnotherCluster(const Introduction& self, const Hello& caller) {
  return !CheckCluster(self.self, self.cluster, runtime::NodeId(caller.node()), caller.cluster())
              .ok();
}

absl::Status CheckCaller(const Introduction& self, const Hello& caller) {
  if (caller.version() != kVersion) {
    return absl::FailedPreconditionError(
        absl::StrCat("node ", self.self.value(), " speaks version ", kVersion,
                     " of the protocol between nodes, and not ", caller.version()));
  }
  RETURN_IF_ERROR(
      CheckCluster(self.self, self.cluster, runtime::NodeId(caller.node()), caller.cluster()));
  return CheckRelease(*self.level, caller);
}

}  // namespace

PeerStream::PeerStream(std::unique_ptr<SocketStream> socket)
    : socket_(std::move(socket)), longest_(kHelloBytesMax) {
  socket_->set_silence_max(kGreetingTimeout);
}

Task<absl::StatusOr<std::unique_ptr<PeerStream>>> PeerStream::Call(const Introduction* self,
                                                                   runtime::Blocking* blocking,
                                                                   runtime::NodeId peer,
                                                                   std::string address) {
  CO_ASSIGN_OR_RETURN(const HostAndPort parsed, ParseHostAndPort(address));
  CO_ASSIGN_OR_RETURN(const std::vector<SocketAddress> found, co_await LookUp(blocking, address));
  const std::vector<Keyring::Keys> ours = self->keyring->All();
  Protection theirs = Protection::kUnknown;
  for (const Keyring::Keys& keys : ours) {
    const SocketTls tls{keys->calling, keys->peer_name.empty() ? parsed.host : keys->peer_name};
    CO_ASSIGN_OR_RETURN(std::unique_ptr<SocketStream> socket,
                        co_await ConnectToAny(found, SocketPeer{address}, tls));
    std::unique_ptr<PeerStream> stream(new PeerStream(std::move(socket)));
    CO_ASSIGN_OR_RETURN(theirs, co_await stream->Offer(keys->protection));
    if (theirs != keys->protection) continue;
    CO_RETURN_IF_ERROR(ExplainHandshake(co_await stream->Greet(self, peer), theirs));
    co_return std::move(stream);
  }
  co_return Mismatch(theirs, ours.front()->protection);
}

Task<absl::StatusOr<std::unique_ptr<PeerStream>>> PeerStream::Answer(
    const Introduction* self, std::unique_ptr<SocketStream> socket) {
  std::unique_ptr<PeerStream> stream(new PeerStream(std::move(socket)));
  const absl::Status secured = co_await stream->AnswerOffer(self->keyring);
  if (absl::IsUnauthenticated(secured) && self->on_foreign_call) {
    self->on_foreign_call(stream->socket_->peer(), runtime::NodeId());
  }
  CO_RETURN_IF_ERROR(secured);
  Hello caller;
  CO_RETURN_IF_ERROR(co_await stream->Read(&caller));
  if (IsOfAnotherCluster(*self, caller) && !caller.by_address() && self->on_foreign_call) {
    self->on_foreign_call(stream->socket_->peer(), runtime::NodeId(caller.node()));
  }
  Hello answer = Introduce(*self);
  const absl::Status refusal = CheckCaller(*self, caller);
  answer.set_code(refusal.raw_code());
  answer.set_reason(std::string(refusal.message()));
  CO_RETURN_IF_ERROR(co_await stream->Write(&answer));
  CO_RETURN_IF_ERROR(refusal);
  stream->caller_loop_ = caller.loop();
  stream->caller_ = runtime::NodeId(caller.node());
  stream->socket_->MarkAuthenticated();
  stream->socket_->set_silence_max(std::nullopt);
  stream->longest_ = kWireBytesMax;
  co_return std::move(stream);
}

Task<absl::StatusOr<Protection>> PeerStream::Offer(Protection protection) {
  protection_ = protection;
  CO_RETURN_IF_ERROR(co_await socket_->Write(absl::StrCat(kPreface, LetterOf(protection))));
  CO_ASSIGN_OR_RETURN(const std::string answer, co_await ReadBytes(1));
  co_return static_cast<Protection>(answer[0]);
}

Task<absl::Status> PeerStream::Greet(const Introduction* self, runtime::NodeId peer) {
  if (protection_ != Protection::kPlain) CO_RETURN_IF_ERROR(co_await socket_->StartTls());
  Hello introduction = Introduce(*self);
  introduction.set_by_address(peer >= runtime::PlaceholderNode(0));
  CO_RETURN_IF_ERROR(co_await Write(&introduction));
  Hello answer;
  CO_RETURN_IF_ERROR(co_await Read(&answer));
  if (answer.code() != 0) {
    co_return absl::Status(static_cast<absl::StatusCode>(answer.code()), answer.reason());
  }
  peer_edition_ = answer.edition();
  socket_->set_silence_max(std::nullopt);
  longest_ = kWireBytesMax;
  co_return runtime::CheckAddressee(peer, runtime::NodeId(answer.node()));
}

Task<absl::Status> PeerStream::AnswerOffer(const Keyring* keyring) {
  CO_ASSIGN_OR_RETURN(const std::string preface, co_await ReadBytes(kPreface.size() + 1));
  if (!absl::StartsWith(preface, kPreface)) {
    co_return absl::InvalidArgumentError("the caller is not an Isochron node");
  }
  const auto theirs = static_cast<Protection>(preface.back());
  const Keyring::Keys keys = keyring->Find(theirs);
  const Protection ours = keys != nullptr ? theirs : keyring->All().front()->protection;
  CO_RETURN_IF_ERROR(co_await socket_->Write(LetterOf(ours)));
  if (keys == nullptr) co_return Mismatch(theirs, ours);
  if (ours == Protection::kPlain) co_return absl::OkStatus();
  socket_->set_tls({keys->called, ""});
  co_return ExplainHandshake(co_await socket_->StartTls(), ours);
}

Task<absl::StatusOr<std::string>> PeerStream::ReadBytes(size_t bytes) {
  std::string read;
  while (read.size() < bytes) {
    CO_ASSIGN_OR_RETURN(const std::string some, co_await socket_->Read(bytes - read.size()));
    if (some.empty()) co_return absl::UnavailableError("it hung up");
    read += some;
  }
  co_return read;
}

Task<absl::Status> PeerStream::Read(google::protobuf::MessageLite* message) {
  while (true) {
    CO_ASSIGN_OR_RETURN(const bool whole, Parse(message));
    if (whole) co_return absl::OkStatus();
    CO_ASSIGN_OR_RETURN(std::string some, co_await socket_->Read(kReadBytes));
    if (some.empty()) co_return absl::UnavailableError("it closed the connection");
    if (received_.empty()) {
      received_ = std::move(some);
    } else {
      received_ += some;
    }
  }
}

absl::StatusOr<bool> PeerStream::Parse(google::protobuf::MessageLite* message) {
  const absl::string_view waiting = absl::string_view(received_).substr(parsed_);
  if (waiting.size() >= kLengthBytes) {
    const size_t length =
        boost::endian::load_little_u32(reinterpret_cast<const unsigned char*>(waiting.data()));
    if (length > longest_) {
      return absl::InvalidArgumentError(absl::StrCat(
          "a message of ", length, " bytes is longer than the ", longest_, " that it may have"));
    }
    if (waiting.size() >= kLengthBytes + length) {
      if (!message->ParseFromArray(waiting.data() + kLengthBytes, static_cast<int>(length))) {
        return absl::InvalidArgumentError("the peer sent a malformed message");
      }
      parsed_ += kLengthBytes + length;
      return true;
    }
  }
  // Move the unparsed bytes to the front. This happens at most once per read.
  received_.erase(0, parsed_);
  parsed_ = 0;
  return false;
}

Task<absl::Status> PeerStream::Write(const google::protobuf::MessageLite* message) {
  const size_t length = message->ByteSizeLong();
  std::string bytes(kLengthBytes + length, '\0');
  boost::endian::store_little_u32(reinterpret_cast<unsigned char*>(bytes.data()),
                                  static_cast<uint32_t>(length));
  CHECK(message->SerializeToArray(bytes.data() + kLengthBytes, static_cast<int>(length)));
  return socket_->Write(std::move(bytes));
}

}  // namespace real
