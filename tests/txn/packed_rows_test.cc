// The rows of a scan reach the caller unchanged, in the form that its release can read.
#include "txn/calls/packed_rows.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "txn/calls/call_parts.h"
#include "txn/calls/calls.h"

namespace txn {
namespace {

class PackedRowsTest : public testing::Test {
 protected:
  // Sends the page as a reply, and checks that it arrives. Returns the number of cells on the wire.
  int CellsSent(bool may_pack) const {
    proto::ReadReply sent;
    wire::SetFound(page_, may_pack, &sent);
    proto::ReadReply received;
    EXPECT_TRUE(received.ParseFromString(sent.SerializeAsString()));
    const RowsFound found = wire::TakeFound(wanted_, &received).value_or(RowsFound());
    EXPECT_EQ(found.scanned.rows, page_.scanned.rows);
    EXPECT_EQ(found.scanned.rest, page_.scanned.rest);
    return sent.cells_size();
  }

  const RowsWanted wanted_{.scan = ScanQuery{.range = {"", "z"}}};
  RowsFound page_{
      .scanned = {.rows = {{"", runtime::Timestamp::Min(), ""},
                           {std::string("a\0", 2), runtime::Timestamp(7), std::string(300, '\xff')},
                           {"b", runtime::Timestamp::Max(), "last"}},
                  .rest = KeyRange{"c", "z"}}};
};

TEST_F(PackedRowsTest, OnlyACallerThatAsksGetsThemPacked) {
  proto::AccessRequest request;
  wire::SetWanted(wanted_, &request);
  EXPECT_EQ(CellsSent(request.may_pack()), 0);
  EXPECT_EQ(CellsSent(proto::AccessRequest().may_pack()), 3);
}

TEST_F(PackedRowsTest, ALargePageStaysInCellsThatCanBeShelved) {
  page_.scanned.rows.back().value.resize(wire::kPackedBytesMax);
  EXPECT_EQ(CellsSent(/*may_pack=*/true), 3);
}

TEST_F(PackedRowsTest, AnEmptyPageKeepsItsRest) {
  page_.scanned.rows.clear();
  EXPECT_EQ(CellsSent(/*may_pack=*/true), 0);
}

TEST_F(PackedRowsTest, MissingOrExtraBytesAreAnError) {
  const std::string packed = wire::PackRows(page_.scanned.rows);
  for (size_t size = 0; size < packed.size(); ++size) {
    EXPECT_FALSE(wire::UnpackRows(packed.substr(0, size)).ok()) << size;
  }
  EXPECT_FALSE(wire::UnpackRows(packed + "x").ok());
  EXPECT_FALSE(wire::UnpackRows("\xff\xff\xff\xff\xff\xff\xff\x7f").ok()) << "a huge count";
}

}  // namespace
}  // namespace txn
