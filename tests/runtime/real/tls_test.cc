// Tests TLS between two real nodes, and the error messages for invalid certificates.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <utility>

#include "runtime/real/real_world.h"
#include "runtime/real/tls/keyring.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/network.h"
#include "tests/runtime/real/certificates.h"
#include "tests/runtime/real/test_world.h"

namespace real {
namespace {

using namespace std::chrono_literals;
using runtime::Lane;
using runtime::NodeId;
using runtime::Task;
using testing::AllOf;
using testing::HasSubstr;
using Reply = absl::StatusOr<std::string>;

constexpr char kSecretMethod[] = "/test.Service/Method";

Task<Reply> Repeat(NodeId, std::string request) { co_return request; }

// Runs on both lanes, which use separate connections with the same TLS settings.
class TlsTest : public testing::TestWithParam<Lane> {
 protected:
  // Returns the result of a call from a node with `client` options to one with `server` options.
  static Reply CallBetween(TlsOptions client, TlsOptions server) {
    RealWorldOptions server_options = ListeningOptions(2);
    server_options.tls = std::move(server);
    RealWorldOptions client_options = TestOptions(1);
    client_options.tls = std::move(client);
    const auto listening = TestWorld(server_options);
    const auto calling = TestWorld(client_options);
    const auto served = listening->network().Serve(kSecretMethod, &listening->loop(0), Repeat);
    calling->network().SetPeer(NodeId(2), AddressOf(*listening));
    return calling->RunUntilDone(
        calling->network().Call(NodeId(2), kSecretMethod, "hello", 100s, GetParam()));
  }

  // Expects UNAVAILABLE with a message that mentions TLS and names the peer.
  static void ExpectTlsError(const Reply& reply) {
    EXPECT_EQ(reply.status().code(), absl::StatusCode::kUnavailable);
    EXPECT_THAT(std::string(reply.status().message()),
                AllOf(HasSubstr("node 2 at 127.0.0.1:"), HasSubstr("TLS")));
  }

  const Identity authority_ = Identity::Authority("test authority");
  const Identity other_authority_ = Identity::Authority("another authority");
  const Identity server_ = authority_.Sign("server");
  const Identity client_ = authority_.Sign("client");
};

TEST_P(TlsTest, NodesOfOneAuthorityTrustEachOther) {
  EXPECT_EQ(*CallBetween(TlsFor(authority_, client_), TlsFor(authority_, server_)), "hello");
}

TEST_P(TlsTest, ACallerWithoutACertificateIsServedOnlyIfNoneIsRequired) {
  TlsOptions bare;
  bare.ca_file = WriteTestFile(authority_.CertificatePem());
  TlsOptions lenient = TlsFor(authority_, server_);
  lenient.require_client_certificate = false;
  EXPECT_EQ(*CallBetween(bare, lenient), "hello");
  ExpectTlsError(CallBetween(bare, TlsFor(authority_, server_)));
}

TEST_P(TlsTest, AServerOfAnUnknownAuthorityIsNotTrusted) {
  const Identity impostor = other_authority_.Sign("server");
  const Reply reply = CallBetween(TlsFor(authority_, client_), TlsFor(authority_, impostor));
  ExpectTlsError(reply);
  EXPECT_THAT(std::string(reply.status().message()), HasSubstr("certificate"));
}

TEST_P(TlsTest, ACallerOfAnUnknownAuthorityIsNotServed) {
  const Identity impostor = other_authority_.Sign("client");
  ExpectTlsError(CallBetween(TlsFor(authority_, impostor), TlsFor(authority_, server_)));
}

TEST_P(TlsTest, APlaintextCallerIsNotServed) {
  const Reply reply = CallBetween(TlsOptions(), TlsFor(authority_, server_));
  EXPECT_EQ(reply.status().code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(reply.status().message()), HasSubstr("node 2 at 127.0.0.1:"));
}

TEST_P(TlsTest, APlaintextServerIsNotCalled) {
  ExpectTlsError(CallBetween(TlsFor(authority_, client_), TlsOptions()));
}

TEST_P(TlsTest, TheNameInTheCertificateMustBeThePeers) {
  TlsOptions wrong_name = TlsFor(authority_, client_);
  wrong_name.peer_name = "somebody.example";
  ExpectTlsError(CallBetween(wrong_name, TlsFor(authority_, server_)));
}

TlsOptions WithSecrets(const std::string& letters) {
  TlsOptions options;
  for (const char letter : letters) options.join_secrets.emplace_back(32, letter);
  return options;
}

TEST_P(TlsTest, NodesConnectOnlyWithACommonSecurityMode) {
  const auto protect = [this](int set, const Identity& node) {
    TlsOptions options = (set & 4) != 0 ? TlsFor(authority_, node) : TlsOptions();
    if ((set & 2) != 0) options.join_secrets = WithSecrets("a").join_secrets;
    options.allow_plain = (set & 1) != 0;
    return options;
  };
  for (int caller = 1; caller < 8; ++caller) {
    for (int called = 1; called < 8; ++called) {
      const Reply reply = CallBetween(protect(caller, client_), protect(called, server_));
      EXPECT_EQ(reply.ok(), (caller & called) != 0) << caller << " " << called << reply.status();
    }
  }
}

TEST_P(TlsTest, EachEndMustAcceptTheFirstJoinSecretOfTheOther) {
  EXPECT_TRUE(CallBetween(WithSecrets("ab"), WithSecrets("a")).ok());
  EXPECT_TRUE(CallBetween(WithSecrets("ab"), WithSecrets("ba")).ok());
  EXPECT_FALSE(CallBetween(WithSecrets("ba"), WithSecrets("a")).ok());
  EXPECT_FALSE(CallBetween(WithSecrets("a"), WithSecrets("ba")).ok());
}

TEST_P(TlsTest, ReloadedCertificatesAreUsedInBothDirections) {
  RealWorldOptions options = ListeningOptions(1);
  options.tls = TlsFor(authority_, server_);
  const auto renewed = TestWorld(options);
  const Identity next = other_authority_.Sign("server");
  std::ofstream(options.tls.certificate_file) << next.CertificatePem();
  EXPECT_FALSE(renewed->keyring().Reload("127.0.0.1").ok()) << "the key does not match";
  std::ofstream(options.tls.key_file) << next.KeyPem();
  EXPECT_FALSE(renewed->keyring().Reload("127.0.0.1").ok()) << "the authority is unknown";
  std::ofstream(options.tls.ca_file) << other_authority_.CertificatePem();
  ASSERT_TRUE(renewed->keyring().Reload("127.0.0.1").ok());
  options.node = NodeId(2);
  const auto other = TestWorld(options);
  for (const auto& [from, to] :
       {std::pair(renewed.get(), other.get()), {other.get(), renewed.get()}}) {
    const auto served = to->network().Serve(kSecretMethod, &to->loop(0), Repeat);
    from->network().SetPeer(to->node(), AddressOf(*to));
    EXPECT_EQ(from->RunUntilDone(
                  from->network().Call(to->node(), kSecretMethod, "hello", 100s, GetParam())),
              Reply("hello"));
  }
}

INSTANTIATE_TEST_SUITE_P(Lanes, TlsTest, testing::Values(Lane::kOwn, Lane::kShared),
                         [](const testing::TestParamInfo<Lane>& lane) {
                           return lane.param == Lane::kOwn ? "OwnLane" : "SharedLane";
                         });

TEST(TlsLogTest, AWrongCertificateOfAPeerIsLoggedOnceWhenItsStreamFails) {
  const Identity authority = Identity::Authority("test authority");
  const Identity other_authority = Identity::Authority("another authority");
  RealWorldOptions server_options = ListeningOptions(2);
  server_options.tls = TlsFor(authority, other_authority.Sign("server"));
  const auto listening = TestWorld(server_options);
  RealWorldOptions client_options = TestOptions(1);
  client_options.tls = TlsFor(authority, authority.Sign("client"));
  client_options.log = LogDestination::kFile;
  client_options.log_file = WriteTestFile("");
  const auto calling = TestWorld(client_options);
  calling->network().SetPeer(NodeId(2), AddressOf(*listening));
  ASSERT_TRUE(calling->network().Send(NodeId(2), runtime::MessageKind(1), "x").ok());
  std::string log;
  while (log.find("network.disconnected") == std::string::npos) {
    std::ostringstream text;
    text << std::ifstream(client_options.log_file).rdbuf();
    log = text.str();
  }
  EXPECT_THAT(log, AllOf(HasSubstr("warning"), HasSubstr("peer=2"), HasSubstr("TLS")));
}

// An invalid set of TLS files, and the error message expected from Create().
struct WrongFiles {
  const char* what;
  void (*spoil)(TlsOptions* options, const Identity& authority);
  const char* sentence;
};

class WrongFilesTest : public testing::TestWithParam<WrongFiles> {};

TEST_P(WrongFilesTest, GiveAOneSentenceError) {
  const Identity authority = Identity::Authority("test authority");
  RealWorldOptions options = ListeningOptions(1);
  options.tls = TlsFor(authority, authority.Sign("node"));
  GetParam().spoil(&options.tls, authority);
  const absl::Status status = RealWorld::Create(options).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(status.message()), HasSubstr(GetParam().sentence));
}

INSTANTIATE_TEST_SUITE_P(
    Tls, WrongFilesTest,
    testing::Values(
        WrongFiles{"NoSuchFile",
                   [](TlsOptions* options, const Identity&) { options->ca_file = "/no/such.pem"; },
                   "cannot read the CA file /no/such.pem: No such file or directory"},
        WrongFiles{"AFolder",
                   [](TlsOptions* options, const Identity&) { options->key_file = "/tmp"; },
                   "cannot read the key file /tmp: "},
        WrongFiles{"CaIsNotPem",
                   [](TlsOptions* options, const Identity&) {
                     options->ca_file = WriteTestFile("not a certificate");
                   },
                   "holds no certificate in PEM form"},
        WrongFiles{"CaIsNoAuthority",
                   [](TlsOptions* options, const Identity&) {
                     options->ca_file = options->certificate_file;
                   },
                   "is not one of a certificate authority"},
        WrongFiles{"CertificateIsNotPem",
                   [](TlsOptions* options, const Identity&) {
                     options->certificate_file = options->key_file;
                   },
                   "holds no certificate in PEM form"},
        WrongFiles{"CertificateHasExpired",
                   [](TlsOptions* options, const Identity& authority) {
                     *options = TlsFor(authority, authority.Sign("node", /*days=*/-1));
                   },
                   "has expired"},
        WrongFiles{"KeyOfAnotherCertificate",
                   [](TlsOptions* options, const Identity& authority) {
                     options->key_file = WriteTestFile(authority.KeyPem());
                   },
                   "does not belong to the certificate in"},
        WrongFiles{"KeyIsNotPem",
                   [](TlsOptions* options, const Identity&) {
                     options->key_file = options->certificate_file;
                   },
                   "holds no private key in PEM form"},
        WrongFiles{"NoCa", [](TlsOptions* options, const Identity&) { options->ca_file.clear(); },
                   "TLS needs a CA file"},
        WrongFiles{"NoKey", [](TlsOptions* options, const Identity&) { options->key_file.clear(); },
                   "needs its key file too"},
        WrongFiles{"NoCertificateToListenWith",
                   [](TlsOptions* options, const Identity&) {
                     options->key_file.clear();
                     options->certificate_file.clear();
                   },
                   "needs a certificate file and a key file"}),
    [](const testing::TestParamInfo<WrongFiles>& test) { return test.param.what; });

}  // namespace
}  // namespace real
