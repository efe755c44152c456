// Tests the node port with invalid or incompatible callers. messages_test, calls_test and
// shared_lane_test cover normal traffic.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <memory>
#include <string>

#include "runtime/real/file_descriptor.h"
#include "runtime/real/peer.pb.h"
#include "runtime/real/real_world.h"
#include "runtime/real/sockets/socket_address.h"
#include "runtime/world/network.h"
#include "tests/runtime/real/test_world.h"

namespace real {
namespace {

using namespace std::chrono_literals;
using runtime::Lane;
using runtime::NodeId;
using runtime::Task;
using testing::HasSubstr;

constexpr char kSayBack[] = "/test.Service/SayBack";

Task<absl::StatusOr<std::string>> SayBack(NodeId, std::string request) { co_return request; }

// Sends `bytes` to the node, and returns its response up to the end of the connection.
std::string SayTo(const RealWorld& world, const std::string& bytes) {
  const FileDescriptor stranger(socket(AF_INET, SOCK_STREAM, 0));
  const SocketAddress address = *NumericInternetAddress(AddressOf(world));
  CHECK_EQ(connect(stranger.number(), address.pointer(), address.length), 0);
  CHECK_EQ(send(stranger.number(), bytes.data(), bytes.size(), MSG_NOSIGNAL),
           static_cast<ssize_t>(bytes.size()));
  std::string answer;
  std::array<char, 4096> some;
  while (true) {
    const ssize_t got = recv(stranger.number(), some.data(), some.size(), 0);
    if (got <= 0) return answer;
    answer.append(some.data(), static_cast<size_t>(got));
  }
}

struct Stranger {
  const char* name;
  std::string says;
  const char* hears;  // A substring of the expected response.
};

class PeerListenerTest : public testing::TestWithParam<Stranger> {};

TEST_P(PeerListenerTest, HangsUpAndServesOthers) {
  const auto node = TestWorld(ListeningOptions(2));
  const auto served = node->network().Serve(kSayBack, &node->loop(1), SayBack);
  EXPECT_THAT(SayTo(*node, GetParam().says), HasSubstr(GetParam().hears));
  const auto other = TestWorld(TestOptions(1));
  other->network().SetPeer(NodeId(2), AddressOf(*node));
  for (const Lane lane : {Lane::kOwn, Lane::kShared}) {
    EXPECT_EQ(*other->RunUntilDone(other->network().Call(NodeId(2), kSayBack, "hello", 100s, lane)),
              "hello");
  }
}

std::string Framed(const std::string& message) {
  return std::string({static_cast<char>(message.size()), 0, 0, 0}) + message;
}

std::string HelloOfVersion(uint32_t version) {
  isochron::runtime::Hello hello;
  hello.set_version(version);
  hello.set_node(1);
  return Framed(hello.SerializeAsString());
}

// Reads from the socket until `text` has arrived. Returns false if the connection ends first.
bool Hears(const FileDescriptor& socket, const std::string& text) {
  std::string heard;
  for (char byte = 0; !heard.ends_with(text); heard += byte) {
    if (recv(socket.number(), &byte, 1, 0) != 1) return false;
  }
  return true;
}

TEST(SlowHandshakeTest, FailsTheWaitingCallsButGoesOn) {
  const FileDescriptor port(socket(AF_INET, SOCK_STREAM, 0));
  CHECK(port.number() >= 0);
  sockaddr_in address{
      .sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  socklen_t size = sizeof(address);
  ASSERT_EQ(bind(port.number(), reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(listen(port.number(), 8), 0);
  ASSERT_EQ(getsockname(port.number(), reinterpret_cast<sockaddr*>(&address), &size), 0);
  const auto node = TestWorld(TestOptions(2));
  node->network().SetPeer(NodeId(1), absl::StrCat("127.0.0.1:", ntohs(address.sin_port)));
  ASSERT_TRUE(node->network().Send(NodeId(1), runtime::MessageKind(1), "patience").ok());
  EXPECT_THAT(node->RunUntilDone(node->network().Call(NodeId(1), kSayBack, "", 100s, Lane::kShared))
                  .status()
                  .ToString(),
              HasSubstr("it does not answer"));

  // The peer gets round to the node's first connection only now.
  const FileDescriptor first(accept(port.number(), nullptr, nullptr));
  ASSERT_TRUE(Hears(first, "isochronP"));
  const std::string answer = "P" + HelloOfVersion(1);
  ASSERT_GT(send(first.number(), answer.data(), answer.size(), MSG_NOSIGNAL), 0);
  EXPECT_TRUE(Hears(first, "patience"));
}

INSTANTIATE_TEST_SUITE_P(
    Strangers, PeerListenerTest,
    testing::Values(Stranger{"ABrowser", "GET / HTTP/1.1\r\n\r\n", ""},
                    Stranger{"AWordThatBeginsLikeANodes", "isolation", ""},
                    Stranger{"ANodeThatDemandsTls", "isochronT", "P"},
                    Stranger{"AnEndlessMessage", "isochronP\xff\xff\xff\xff", "P"},
                    Stranger{"AMessageOfAnotherKind", "isochronP" + Framed("\xff\xff"), "P"},
                    Stranger{"ANodeOfAnotherVersion", "isochronP" + HelloOfVersion(7),
                             "speaks version 1 of the protocol between nodes, and not 7"}),
    [](const testing::TestParamInfo<Stranger>& test) { return test.param.name; });

}  // namespace
}  // namespace real
