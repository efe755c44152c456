// Publisher::Connect(): the choice of a host, TLS, and the client's side of authentication.
#include <openssl/evp.h>

#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "sql/engine/roles/scram.h"
#include "sql/engine/types/error.h"
#include "sql/services/subscriptions/message_fields.h"
#include "sql/services/subscriptions/publisher.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

using Demand = ConnectionString::Demand;

constexpr int kOldestPublisher = 14;
constexpr uint32_t kProtocolThree = 3 << 16;
constexpr uint32_t kTlsRequest = 80877103;
constexpr int kScramIterationsMax = 10'000'000;

// The requests in a message of type 'R'.
constexpr uint64_t kLoginDone = 0;
constexpr uint64_t kWantsCleartext = 3;
constexpr uint64_t kWantsMd5 = 5;
constexpr uint64_t kWantsSasl = 10;
constexpr uint64_t kSaslContinues = 11;
constexpr uint64_t kSaslEnds = 12;

std::string Md5Digits(const std::string& text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  EVP_Digest(text.data(), text.size(), digest.data(), &size, EVP_md5(), nullptr);
  return absl::BytesToHexString(std::string(digest.begin(), digest.begin() + size));
}

absl::Status LoginRefused(absl::string_view why) {
  return SqlError(sqlstate::kInvalidAuthorization, why);
}

}  // namespace

// Makes one try to log in at one host.
class PublisherLogin {
 public:
  PublisherLogin(const PublisherAddress* address, size_t host)
      : address_(*address), target_(address->target) {
    publisher_->host_ = host;
  }

  Task<absl::StatusOr<Publisher::Pointer>> Run(bool asks_for_tls) {
    const ConnectionString::Host& host = target_.hosts[publisher_->host_];
    const bool is_socket = host.name.starts_with('/');
    runtime::DialRequest request{host.name, host.port, target_.tls};
    if (is_socket) absl::StrAppend(&request.host, "/.s.PGSQL.", host.port);
    CO_ASSIGN_OR_RETURN(publisher_->stream_, co_await address_.dial(std::move(request)));
    stream().SetKeepalive(target_.keepalive);
    if (asks_for_tls && !is_socket) CO_RETURN_IF_ERROR(co_await AskForTls());
    may_differ_ = !is_socket && stream().tls() == asks_for_tls;
    CO_RETURN_IF_ERROR(co_await SendPacket(StartupPacket()));
    CO_RETURN_IF_ERROR(co_await Authenticate());
    may_differ_ = false;
    CO_RETURN_IF_ERROR((co_await publisher_->ReceiveRows(0)).status());
    if (publisher_->version() < kOldestPublisher)
      co_return NotSupported("a publisher before PostgreSQL 14");
    if (target_.needs_primary && publisher_->parameters_["in_hot_standby"] == "on")
      co_return absl::UnavailableError("the server is in hot standby mode");
    co_return std::move(publisher_);
  }

  // Whether a failed try may succeed with the other choice of TLS.
  bool may_differ() const { return may_differ_; }

 private:
  runtime::ByteStream& stream() const { return *publisher_->stream_; }

  Task<absl::Status> SendPacket(std::string body) {
    co_return co_await stream().Write(NumberField(body.size() + 4, 4) + body);
  }

  Task<absl::Status> AskForTls() {
    CO_RETURN_IF_ERROR(co_await SendPacket(NumberField(kTlsRequest, 4)));
    // It reads one byte only, so that nothing unencrypted counts as a part of the TLS session.
    CO_ASSIGN_OR_RETURN(const std::string answer, co_await stream().Read(1));
    may_differ_ = answer == "S";
    if (answer == "S") co_return co_await stream().StartTls();
    if (answer != "N")
      co_return absl::UnavailableError("the server has not answered as PostgreSQL");
    if (target_.encryption != Demand::kRequire) co_return absl::OkStatus();
    co_return LoginRefused("the server does not support TLS, but sslmode requires it");
  }

  // The settings override those of `options` and the publisher's defaults.
  std::string StartupPacket() const {
    std::vector<std::pair<std::string, std::string>> parameters = {
        {"user", target_.user},
        {"database", target_.database},
        {"application_name", target_.application_name},
        {"options", target_.options},
        {"client_encoding", "UTF8"},
        {"DateStyle", "ISO"},
        {"IntervalStyle", "postgres"},
        {"extra_float_digits", "3"},
        {"standard_conforming_strings", "on"},
        {"search_path", ""},
        {"row_security", "off"},
        {"statement_timeout", "0"},
        {"idle_in_transaction_session_timeout", "0"}};
    if (address_.replication) parameters.emplace_back("replication", "database");
    std::string packet = NumberField(kProtocolThree, 4);
    for (const auto& [name, value] : parameters) {
      packet.append(name).append(1, '\0').append(value).append(1, '\0');
    }
    return packet + '\0';
  }

  // Receives a request for authentication. Stores its number, and returns the rest of its message.
  Task<absl::StatusOr<std::string>> ReceiveRequest(uint64_t* request) {
    CO_ASSIGN_OR_RETURN(const Publisher::Message message, co_await publisher_->Receive());
    if (message.type != 'R') co_return Publisher::ErrorIn(message);
    MessageFields fields(message.body);
    *request = fields.Number(4);
    CO_RETURN_IF_ERROR(fields.status());
    co_return std::string(fields.rest());
  }

  Task<absl::StatusOr<std::string>> Exchange(std::string answer, uint64_t expected) {
    CO_RETURN_IF_ERROR(co_await publisher_->Send('p', std::move(answer)));
    uint64_t request = 0;
    CO_ASSIGN_OR_RETURN(std::string data, co_await ReceiveRequest(&request));
    if (request != expected) co_return UnexpectedMessage();
    co_return data;
  }

  Task<absl::Status> Authenticate() {
    uint64_t request = 0;
    CO_ASSIGN_OR_RETURN(const std::string data, co_await ReceiveRequest(&request));
    if (request != kWantsSasl && target_.channel_binding == Demand::kRequire)
      co_return LoginRefused("channel binding is required, but the server does not offer it");
    if (request == kLoginDone) co_return absl::OkStatus();
    if (request != kWantsCleartext && request != kWantsMd5 && request != kWantsSasl)
      co_return NotSupported("a publisher's authentication by GSSAPI or SSPI");
    if (target_.password.empty()) co_return LoginRefused("no password supplied");
    if (request == kWantsSasl) co_return co_await ProveWithScram(data);
    const std::string answer =
        request == kWantsMd5 ? "md5" + Md5Digits(Md5Digits(target_.password + target_.user) + data)
                             : target_.password;
    co_return (co_await Exchange(answer + '\0', kLoginDone)).status();
  }

  Task<absl::Status> ProveWithScram(std::string mechanisms) {
    const std::set<std::string> offered = absl::StrSplit(mechanisms, '\0');
    const std::string end_point =
        target_.channel_binding == Demand::kDisable ? "" : stream().ChannelBinding();
    const bool binds = !end_point.empty() && offered.contains(kScramPlusMechanism);
    if (!binds && target_.channel_binding == Demand::kRequire)
      co_return LoginRefused("channel binding is required, but the server does not offer it");
    const std::string header = binds               ? "p=tls-server-end-point,,"
                               : end_point.empty() ? "n,,"
                                                   : "y,,";
    std::string nonce;
    for (int i = 0; i < 3; ++i) nonce += NumberField(address_.world->random().Next(), 8);
    nonce = absl::Base64Escape(nonce);
    const std::string first = header + "n=,r=" + nonce;
    CO_ASSIGN_OR_RETURN(
        const std::string challenge,
        co_await Exchange(std::string(binds ? kScramPlusMechanism : kScramMechanism) + '\0' +
                              NumberField(first.size(), 4) + first,
                          kSaslContinues));

    std::map<std::string, std::string> attributes;
    for (const absl::string_view attribute : absl::StrSplit(challenge, ','))
      attributes.insert(absl::StrSplit(attribute, absl::MaxSplits('=', 1)));
    std::string salt;
    int iterations = 0;
    if (!attributes["r"].starts_with(nonce) || !absl::Base64Unescape(attributes["s"], &salt) ||
        !absl::SimpleAtoi(attributes["i"], &iterations) || iterations < 1 ||
        iterations > kScramIterationsMax) {
      co_return UnexpectedMessage();
    }
    const std::string last = absl::StrCat(
        "c=", absl::Base64Escape(binds ? header + end_point : header), ",r=", attributes["r"]);
    const auto prove = [password = target_.password, salt, iterations,
                        messages = absl::StrCat("n=,r=", nonce, ",", challenge, ",", last)] {
      return absl::StatusOr<ScramProof>(ProveScramPassword(password, salt, iterations, messages));
    };
    CO_ASSIGN_OR_RETURN(const ScramProof proof,
                        co_await runtime::RunBlocking(&address_.world->blocking(), prove));
    CO_ASSIGN_OR_RETURN(
        const std::string signature,
        co_await Exchange(last + ",p=" + absl::Base64Escape(proof.proof), kSaslEnds));
    if (signature != "v=" + absl::Base64Escape(proof.server_signature))
      co_return LoginRefused("the server does not know the password");
    uint64_t request = 0;
    CO_RETURN_IF_ERROR((co_await ReceiveRequest(&request)).status());
    co_return request == kLoginDone ? absl::OkStatus() : UnexpectedMessage();
  }

  const PublisherAddress& address_;
  const ConnectionString& target_;
  Publisher::Pointer publisher_ = std::make_unique<Publisher>();
  bool may_differ_ = false;
};

namespace {

// As in libpq, "allow" and "prefer" try the other choice of TLS if the server refuses the first.
Task<absl::StatusOr<Publisher::Pointer>> LogInAt(const PublisherAddress* address, size_t host) {
  const Demand demand = address->target.encryption;
  PublisherLogin first(address, host);
  absl::StatusOr<Publisher::Pointer> publisher = co_await first.Run(demand >= Demand::kPrefer);
  if (publisher.ok() || !first.may_differ() || demand == Demand::kDisable ||
      demand == Demand::kRequire || HasState(publisher.status(), sqlstate::kInvalidPassword)) {
    co_return publisher;
  }
  PublisherLogin second(address, host);
  absl::StatusOr<Publisher::Pointer> other = co_await second.Run(demand == Demand::kAllow);
  if (other.ok() || other.status() == publisher.status()) co_return other;
  co_return LoginRefused(absl::StrCat(publisher.status().message(),
                                      demand == Demand::kAllow ? "; with" : "; without",
                                      " TLS: ", other.status().message()));
}

}  // namespace

Task<absl::StatusOr<Publisher::Pointer>> Publisher::ConnectToHost(PublisherAddress address,
                                                                  size_t host) {
  if (address.dial == nullptr) co_return absl::UnavailableError("this node cannot dial");
  co_return co_await runtime::WithTimeout(address.target.connect_timeout, LogInAt(&address, host));
}

Task<absl::StatusOr<Publisher::Pointer>> Publisher::Connect(PublisherAddress address) {
  ErrorReport failure{sqlstate::kConnectionFailure, "could not connect to the publisher"};
  if (address.dial == nullptr) co_return RaisedError(failure);
  const std::vector<ConnectionString::Host>& hosts = address.target.hosts;
  for (size_t i = 0; i < hosts.size(); ++i) {
    const size_t host = (address.first_host + i) % hosts.size();
    absl::StatusOr<Pointer> publisher =
        co_await runtime::WithTimeout(address.target.connect_timeout, LogInAt(&address, host));
    if (publisher.ok() || HasState(publisher.status(), sqlstate::kFeatureNotSupported))
      co_return publisher;
    CO_RETURN_IF_ERROR(co_await runtime::Yield());  // The caller may have been cancelled.
    absl::StrAppend(&failure.message, i == 0 ? ": " : "; ", hosts[host].name, " port ",
                    hosts[host].port, ": ", publisher.status().message());
  }
  co_return RaisedError(failure);
}

}  // namespace sql::subscriptions
