#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "runtime/real/objects/bucket_address.h"
#include "runtime/real/objects/bucket_replies.h"

namespace real {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

absl::Status StoreError(int status, const std::string& code, bool key_may_change = false) {
  return RefusalOf({status, absl::StrCat("<Error><Code>", code, "</Code></Error>"), ""},
                   key_may_change);
}

std::string ListingPage(const std::string& content) {
  return "<ListBucketResult><Prefix>p/</Prefix>" + content + "</ListBucketResult>";
}

std::string ListedKey(const std::string& key) {
  return "<Contents><Key>" + key + "</Key></Contents>";
}

auto IsListedAs(const char* name) { return testing::Field(&runtime::ListedFile::name, name); }

absl::StatusOr<BucketAddress> BucketAt(const std::string& url) {
  return ParseBucketAddress({url, "id", "secret"});
}

TEST(BucketTest, OnlyTransientRefusalsPass) {
  EXPECT_TRUE(absl::IsAborted(StoreError(503, "SlowDown")));
  EXPECT_TRUE(absl::IsAborted(StoreError(409, "OperationAborted")));
  EXPECT_TRUE(absl::IsAborted(StoreError(400, "BadDigest")));
  EXPECT_TRUE(absl::IsAborted(StoreError(408, "")));
  EXPECT_TRUE(absl::IsAborted(StoreError(400, "ExpiredToken", /*key_may_change=*/true)));
  EXPECT_TRUE(absl::IsFailedPrecondition(StoreError(400, "ExpiredToken")));
  EXPECT_TRUE(absl::IsFailedPrecondition(StoreError(501, "NotImplemented")));
  EXPECT_TRUE(absl::IsFailedPrecondition(StoreError(403, "AccessDenied")));
  EXPECT_TRUE(absl::IsFailedPrecondition(StoreError(404, "NoSuchBucket")));
  EXPECT_TRUE(absl::IsNotFound(StoreError(404, "NoSuchKey")));
}

TEST(BucketTest, ARefusalKeepsTheMessageAndNamesTheRegion) {
  const BucketReply moved{
      301, "<Error><Code>PermanentRedirect</Code><Message>Ask\n elsewhere.</Message></Error>",
      "north-2"};
  EXPECT_EQ(RefusalOf(moved, false).message(),
            "the store answered 301 PermanentRedirect: Ask elsewhere; the bucket is in the region "
            "north-2");
}

TEST(BucketTest, AListingWithoutTokensGoesOnBehindItsLastKey) {
  BucketListing listing("p/");
  ASSERT_TRUE(
      listing.AddPage(ListingPage("<IsTruncated>true</IsTruncated>" + ListedKey("p/a"))).ok());
  ASSERT_FALSE(listing.done());
  EXPECT_EQ(listing.Query(), "?delimiter=%2F&marker=p%2Fa&prefix=p%2F");
  ASSERT_TRUE(listing.AddPage(ListingPage(ListedKey("p/b"))).ok());
  EXPECT_TRUE(listing.done());
  EXPECT_THAT(listing.files(), ElementsAre(IsListedAs("a"), IsListedAs("b")));
}

TEST(BucketTest, AListingMayIgnoreTheDelimiterAndEncodeItsKeys) {
  BucketListing listing("p q/");
  ASSERT_TRUE(listing
                  .AddPage(ListingPage("<EncodingType>url</EncodingType>" + ListedKey("p+q/") +
                                       ListedKey("p%20q%2Fa/1") + ListedKey("p+q/a/2")))
                  .ok());
  EXPECT_THAT(listing.files(), ElementsAre(IsListedAs("a")));
}

TEST(BucketTest, AListingThatMayBeIncompleteIsRefused) {
  const std::string page = ListingPage("<IsTruncated>true</IsTruncated>" + ListedKey("p/a"));
  BucketListing stuck("p/");
  ASSERT_TRUE(stuck.AddPage(page).ok());
  EXPECT_THAT(stuck.AddPage(page).ToString(), HasSubstr("does not go on"));
  EXPECT_THAT(BucketListing("q/").AddPage(page).ToString(), HasSubstr("outside the folder"));
  EXPECT_TRUE(absl::IsAborted(BucketListing("p/").AddPage(page.substr(0, page.size() - 30))));
}

TEST(BucketTest, BothStylesOfAddress) {
  EXPECT_EQ(BucketAt("s3://b/x?endpoint=http://localhost:1/")->base_url, "http://localhost:1/b");
  EXPECT_EQ(BucketAt("s3://b/x?endpoint=http://localhost:1&style=virtual")->base_url,
            "http://b.localhost:1");
}

TEST(BucketTest, AnAddressThatAUrlWouldChangeIsRefused) {
  for (const char* const path : {"b/x/../y", "b/./y", "b/x/.", "../x", "b/x\ty"})
    EXPECT_FALSE(BucketAt(absl::StrCat("s3://", path, "?endpoint=http://localhost")).ok()) << path;
  EXPECT_FALSE(BucketAt("s3://b/x?endpoint=http://localhost/#").ok());
  EXPECT_FALSE(BucketAt("s3://b/x?endpoint=http://localhost&style=other").ok());
}

}  // namespace
}  // namespace real
