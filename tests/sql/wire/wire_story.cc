#include "tests/sql/wire/wire_story.h"

#include <openssl/evp.h>

#include <array>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/check.h"
#include "sql/assembly/assembly.h"
#include "sql/engine/catalog/records/legacy_rows.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/roles/passwords.h"
#include "sql/engine/roles/scram.h"
#include "tests/sql/wire/message_text.h"

namespace sql::wire {
namespace {

using runtime::Task;

constexpr int kNode = 4;  // This node is a gateway without replicas.
constexpr runtime::Duration kQuiet = std::chrono::milliseconds(500);
constexpr char kPassword[] = "pencil";
constexpr char kClientNonce[] = "client";

int64_t NumberOf(absl::string_view text) {
  int64_t number = 0;
  CHECK(absl::SimpleAtoi(text, &number)) << text;
  return number;
}

std::string ClientKey(absl::string_view password, const std::string& salt, int iterations) {
  std::array<unsigned char, 32> salted;
  PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()),
                    reinterpret_cast<const unsigned char*>(salt.data()),
                    static_cast<int>(salt.size()), iterations, EVP_sha256(), 32, salted.data());
  return HmacSha256(std::string(salted.begin(), salted.end()), "Client Key");
}

// Creates the role ada with the password kPassword. The catalog must not have changed yet.
Task<bool> MakeAda(txn::Gateway* gateway) {
  LegacyRows rows;
  AddLegacyRows(Role{{.id = IdOfRole(16384), .name = "ada", .kind = Object::Kind::kRole},
                     /*can_login=*/true,
                     *VerifierOf(kPassword, "sixteen bytes ok")},
                &rows);
  const std::unique_ptr<txn::Transaction> transaction = gateway->Begin();
  CHECK(WriteLegacyRows(transaction.get(), {}, rows).ok());
  CHECK((co_await transaction->Commit()).ok());
  co_return true;
}

txn::TransactionClusterOptions WithPrograms() {
  txn::TransactionClusterOptions options;
  options.shards.programs = &ScanProgram::Read;
  return options;
}

}  // namespace

WireStory::WireStory() : cluster_(/*seed=*/1, WithPrograms()) {
  CHECK(cluster_.Await(kNode, MakeAda(cluster_.program(kNode)->gateway())));
  Restart("");
}

WireStory::~WireStory() { CHECK(cluster_.Await(kNode, Close(this))); }

Task<bool> WireStory::Open(WireStory* story, ClientServerOptions options) {
  txn::TransactionNode* const node = story->cluster_.program(kNode);
  if (story->database_ == nullptr) {
    story->database_ = std::make_unique<Database>(
        &story->cluster_.world(kNode), &node->truetime(), node->gateway(),
        /*cluster=*/nullptr, AssembleServices(), DatabaseOptions());
  }
  story->server_ = std::make_unique<ClientServer>(&story->cluster_.world(kNode),
                                                  story->database_.get(), std::move(options));
  story->server_->Serve(&story->listener_);
  co_return true;
}

Task<bool> WireStory::Close(WireStory* story) {
  story->clients_.clear();
  co_await story->server_->Close(runtime::Duration::zero());
  story->server_.reset();
  co_await story->database_->Close();
  story->database_.reset();
  co_return true;
}

Task<void> WireStory::CloseServer(ClientServer* server, runtime::Duration grace) {
  co_await server->Close(grace);
}

void WireStory::Restart(absl::string_view settings) {
  ClientServerOptions options{.secret = std::string(32, 's')};
  std::vector<std::string> allow;
  for (const absl::string_view setting : absl::StrSplit(settings, ' ', absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(setting, '=');
    if (parts.first == "connections_max") {
      options.connections_max = static_cast<size_t>(NumberOf(parts.second));
    } else if (parts.first == "message_bytes_max") {
      options.message_bytes_max = static_cast<size_t>(NumberOf(parts.second));
    } else {
      CHECK(parts.first == "allow") << setting;
      allow.push_back(absl::StrReplaceAll(parts.second, {{":", " "}}));
    }
  }
  if (!allow.empty()) options.access = *AccessRules::Parse(allow);
  if (server_ != nullptr) {
    cluster_.Begin(kNode, CloseServer(server_.get(), runtime::Duration::zero()));
    cluster_.RunFor(kQuiet * 4);
    clients_.clear();
  }
  CHECK(cluster_.Await(kNode, Open(this, std::move(options))));
}

std::string WireStory::Do(const std::string& line) {
  absl::string_view rest = line;
  if (absl::ConsumePrefix(&rest, "server")) {
    Restart(rest);
    return "";
  }
  if (absl::ConsumePrefix(&rest, "shut down within ")) {
    const std::chrono::seconds grace(NumberOf(absl::StripSuffix(rest, " s")));
    cluster_.Begin(kNode, CloseServer(server_.get(), grace));
    return Listen();
  }
  if (absl::ConsumePrefix(&rest, "wait ")) {
    cluster_.RunFor(std::chrono::seconds(NumberOf(absl::StripSuffix(rest, " s"))));
    return Listen();
  }
  const std::vector<std::string> named = absl::StrSplit(line, absl::MaxSplits(": ", 1));
  CHECK_EQ(named.size(), 2u) << "who says: " << line;
  return Say(named[0], named[1]);
}

WireStory::Client* WireStory::Find(const std::string& name,
                                   const runtime::MemoryStreamOptions& options) {
  Client& client = clients_[name];
  if (client.stream == nullptr) {
    cluster_.Begin(kNode,
                   [](runtime::MemoryListener* listener, Client* made,
                      runtime::MemoryStreamOptions chosen) -> Task<void> {
                     made->stream = listener->Connect(chosen);
                     co_return;
                   }(&listener_, &client, options));
    cluster_.RunUntil([&] { return client.stream != nullptr; });
  }
  return &client;
}

std::string WireStory::Say(const std::string& name, std::string message) {
  absl::string_view rest = message;
  if (absl::ConsumePrefix(&rest, "connects from elsewhere")) {
    Find(name, {.local = false, .can_start_tls = rest == " with TLS"});
    return Listen();
  }
  Client* const client = Find(name);
  if (message == "is here") {
    // Log in and omit the server's startup messages from the output.
    Say(name, absl::StrCat("Startup user=", name));
    return "";
  }
  std::string bytes;
  if (absl::ConsumePrefix(&rest, "CancelRequest of ")) {
    bytes = ClientBytes("CancelRequest 0 0").substr(0, 8) + Find(std::string(rest))->key_data;
  } else if (message == "says who it is") {
    bytes = FirstProof(client);
  } else if (absl::ConsumePrefix(&rest, "proves ")) {
    bytes = LastProof(*client, rest);
  } else {
    bytes = ClientBytes(message);
  }
  cluster_.Begin(kNode, Send(client->stream.get(), std::move(bytes)));
  return Listen();
}

Task<void> WireStory::Send(runtime::MemoryStream* stream, std::string bytes) {
  (void)co_await stream->Write(std::move(bytes));
}

std::string WireStory::FirstProof(Client* client) {
  client->first_sasl_message = absl::StrCat("n=,r=", kClientNonce);
  return ClientBytes(
      absl::StrCat("SASLInitialResponse SCRAM-SHA-256 n,,", client->first_sasl_message));
}

std::string WireStory::LastProof(const Client& client, absl::string_view password) {
  // AuthenticationSASLContinue: r=<nonce>,s=<salt>,i=<iterations>
  const std::string question = client.last.substr(9);
  const std::vector<std::string> parts = absl::StrSplit(question, ',');
  std::string salt;
  CHECK(parts.size() == 3 && absl::Base64Unescape(parts[1].substr(2), &salt)) << question;
  const std::string without_proof = absl::StrCat("c=biws,", parts[0]);
  const std::string key = ClientKey(password, salt, static_cast<int>(NumberOf(parts[2].substr(2))));
  const std::string signature = HmacSha256(
      Sha256(key), absl::StrCat(client.first_sasl_message, ",", question, ",", without_proof));
  std::string proof = key;
  for (size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ signature[i]);
  return ClientBytes(
      absl::StrCat("SASLResponse ", without_proof, ",p=", absl::Base64Escape(proof)));
}

std::string WireStory::Listen() {
  cluster_.RunFor(kQuiet);
  std::string heard;
  for (auto& [name, client] : clients_) {
    std::string bytes = client.stream->TakeAll();
    if (const size_t at = bytes.find(std::string("K\0\0\0\x0c", 5)); at != std::string::npos) {
      client.key_data = bytes.substr(at + 5, 8);
    }
    for (const absl::string_view message :
         absl::StrSplit(DescribeServerBytes(bytes), '\n', absl::SkipEmpty())) {
      absl::StrAppend(&heard, name, ": ", message, "\n");
    }
    if (!bytes.empty()) client.last = std::move(bytes);
    if (client.stream->ended() && !std::exchange(client.ended, true)) {
      absl::StrAppend(&heard, name, ": (the connection has ended)\n");
    }
  }
  return heard;
}

}  // namespace sql::wire
