#include "runtime/real/objects/bucket_address.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <initializer_list>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"

namespace real {

namespace {

using Halves = std::pair<std::string, std::string>;

// Returns the first of the variables that is set.
std::string BucketVariable(std::initializer_list<const char*> names, const char* otherwise = "") {
  for (const char* const name : names) {
    if (const char* const value = std::getenv(name); value != nullptr && *value != '\0')
      return value;
  }
  return otherwise;
}

bool HasControlCharacter(absl::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return absl::ascii_iscntrl(c); });
}

// libcurl and some stores remove "." and ".." from the path of a file, but not from the prefix of a
// listing. A listing is XML, which changes control characters. Either would hide the backups.
absl::Status CheckBucketPath(absl::string_view path) {
  for (const absl::string_view part : absl::StrSplit(path, '/')) {
    if (part == "." || part == ".." || HasControlCharacter(part)) {
      return absl::InvalidArgumentError(
          "the path of an s3:// place must not have \".\", \"..\" or a control character");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> BaseUrlOf(absl::string_view endpoint, const std::string& bucket,
                                      bool bucket_in_host) {
  if (bucket.empty() || PercentEncoded(bucket) != bucket)
    return absl::InvalidArgumentError("the name of a bucket must follow s3://");
  const Halves url = absl::StrSplit(absl::StripSuffix(endpoint, "/"), absl::MaxSplits("://", 1));
  if ((url.first != "http" && url.first != "https") || url.second.empty()) {
    return absl::InvalidArgumentError(
        "an s3:// place needs ?endpoint=https://HOST, or AWS_ENDPOINT_URL in the environment");
  }
  if (url.second.find_first_of("?# ") != std::string::npos || HasControlCharacter(url.second))
    return absl::InvalidArgumentError("the endpoint of an s3:// place is malformed");
  if (bucket_in_host) return absl::StrCat(url.first, "://", bucket, ".", url.second);
  return absl::StrCat(url.first, "://", url.second, "/", bucket);
}

// The key becomes part of a header, where a line break would start another.
absl::Status CheckAccessKey(const AccessKey& key) {
  if (!HasControlCharacter(key.id + key.session_token)) return absl::OkStatus();
  return absl::InvalidArgumentError("the access key or its session token has a control character");
}

absl::Status ChooseKey(const runtime::ObjectStoreAddress& given, BucketAddress* bucket) {
  bucket->key = {given.access_key_id, given.secret_access_key, given.session_token};
  if (bucket->key.id.empty()) {
    bucket->key = {BucketVariable({"AWS_ACCESS_KEY_ID"}), BucketVariable({"AWS_SECRET_ACCESS_KEY"}),
                   BucketVariable({"AWS_SESSION_TOKEN"})};
  }
  if (bucket->key.id.empty()) {
    bucket->key_file = BucketVariable({"AWS_SHARED_CREDENTIALS_FILE"});
    bucket->profile = BucketVariable({"AWS_PROFILE"}, "default");
    if (!bucket->key_file.empty()) return absl::OkStatus();
  }
  if (!bucket->key.id.empty() && !bucket->key.secret.empty()) return CheckAccessKey(bucket->key);
  return absl::InvalidArgumentError(
      "an s3:// place needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment, the "
      "settings backup.access_key_id and backup.secret_access_key, or "
      "AWS_SHARED_CREDENTIALS_FILE on the nodes");
}

}  // namespace

std::string PercentEncoded(absl::string_view text, absl::string_view kept) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain =
        absl::ascii_isalnum(byte) || absl::StrContains("-._~", c) || absl::StrContains(kept, c);
    encoded += plain ? std::string(1, c) : absl::StrFormat("%%%02X", byte);
  }
  return encoded;
}

absl::StatusOr<AccessKey> BucketAddress::CurrentKey() const {
  if (key_file.empty()) return key;
  std::map<std::string, std::string> values;
  std::ifstream file(key_file);
  bool in_profile = false;
  for (std::string line; std::getline(file, line);) {
    absl::StripAsciiWhitespace(&line);
    if (line.starts_with('[')) in_profile = line.starts_with("[" + profile + "]");
    const Halves pair = absl::StrSplit(line, absl::MaxSplits('=', 1));
    if (in_profile) {
      values[absl::AsciiStrToLower(absl::StripAsciiWhitespace(pair.first))] =
          std::string(absl::StripAsciiWhitespace(pair.second));
    }
  }
  AccessKey found{values["aws_access_key_id"], values["aws_secret_access_key"],
                  values["aws_session_token"]};
  // The file may be half written just now.
  if (found.id.empty() || found.secret.empty()) {
    return absl::UnavailableError(
        absl::StrCat(key_file, " is unreadable, or has no key in the section [", profile, "]"));
  }
  RETURN_IF_ERROR(CheckAccessKey(found));
  return found;
}

absl::StatusOr<BucketAddress> ParseBucketAddress(const runtime::ObjectStoreAddress& address) {
  const Halves url =
      absl::StrSplit(absl::StripPrefix(address.url, "s3://"), absl::MaxSplits('?', 1));
  RETURN_IF_ERROR(CheckBucketPath(url.first));
  std::map<std::string, std::string> parameters = {
      {"endpoint", BucketVariable({"AWS_ENDPOINT_URL"})},
      {"region", BucketVariable({"AWS_REGION", "AWS_DEFAULT_REGION"}, "us-east-1")},
      {"style", "path"}};
  for (const absl::string_view parameter : absl::StrSplit(url.second, '&', absl::SkipEmpty())) {
    const Halves pair = absl::StrSplit(parameter, absl::MaxSplits('=', 1));
    if (!parameters.contains(pair.first)) {
      return absl::InvalidArgumentError(
          "an s3:// place takes only endpoint, region and style after \"?\"");
    }
    parameters[pair.first] = pair.second;
  }
  BucketAddress bucket;
  bucket.bucket_in_host = parameters["style"] == "virtual";
  if (!bucket.bucket_in_host && parameters["style"] != "path")
    return absl::InvalidArgumentError("the style of an s3:// place is path or virtual");
  bucket.region = parameters["region"];
  if (PercentEncoded(bucket.region) != bucket.region)
    return absl::InvalidArgumentError("the name of the region is malformed");
  const Halves path = absl::StrSplit(url.first, absl::MaxSplits('/', 1));
  ASSIGN_OR_RETURN(bucket.base_url,
                   BaseUrlOf(parameters["endpoint"], path.first, bucket.bucket_in_host));
  bucket.prefix = path.second;
  if (!bucket.prefix.empty() && !bucket.prefix.ends_with('/')) bucket.prefix += '/';
  bucket.authorities = BucketVariable({"AWS_CA_BUNDLE"});
  RETURN_IF_ERROR(ChooseKey(address, &bucket));
  return bucket;
}

}  // namespace real
