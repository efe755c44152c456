// An ObjectStore in a bucket of an S3-like service. libcurl sends and signs the requests.
#include <curl/curl.h>
#include <openssl/sha.h>
#include <tinyxml2.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/interrupt.h"
#include "runtime/real/objects/object_stores.h"
#include "runtime/status_macros.h"

namespace real {

namespace {

struct BucketSettings {
  std::string bucket;
  std::string prefix;  // It is empty or ends with a slash.
  std::string endpoint;
  std::string region;
  std::string key_id;
  std::string secret;
  std::string session_token;
  std::string authorities;  // A file of certificates that replaces the system's.
};

// Encodes all but the unreserved characters and those in `kept`, as a signature requires.
std::string PercentEncoded(absl::string_view text, absl::string_view kept = "") {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain =
        absl::ascii_isalnum(byte) || absl::StrContains("-._~", c) || absl::StrContains(kept, c);
    encoded += plain ? std::string(1, c) : absl::StrFormat("%%%02X", byte);
  }
  return encoded;
}

class BucketStore final : public runtime::ObjectStore {
 public:
  explicit BucketStore(BucketSettings settings) : settings_(std::move(settings)) {}

  absl::Status Put(const std::string& name, absl::string_view bytes) override {
    return Request("PUT", PathOf(name), bytes).status();
  }

  absl::StatusOr<std::string> Get(const std::string& name) override {
    return Request("GET", PathOf(name));
  }

  absl::Status Delete(const std::string& name) override {
    const absl::Status deleted = Request("DELETE", PathOf(name)).status();
    return absl::IsNotFound(deleted) ? absl::OkStatus() : deleted;
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& folder) override {
    const std::string prefix = settings_.prefix + (folder.empty() ? "" : folder + "/");
    std::vector<std::string> names;
    std::string token;
    do {
      // The signature needs the parameters in alphabetical order.
      const std::string query = absl::StrCat(
          "?", token.empty() ? "" : "continuation-token=" + PercentEncoded(token) + "&",
          "delimiter=%2F&list-type=2&prefix=", PercentEncoded(prefix));
      ASSIGN_OR_RETURN(const std::string reply, Request("GET", query));
      tinyxml2::XMLDocument document;
      document.Parse(reply.data(), reply.size());
      const tinyxml2::XMLElement* const list = document.FirstChildElement("ListBucketResult");
      if (list == nullptr) return absl::FailedPreconditionError("the endpoint does not speak S3");
      for (const auto* entry = list->FirstChildElement(); entry != nullptr;
           entry = entry->NextSiblingElement()) {
        const std::string path = TextOf(entry, "Key") + TextOf(entry, "Prefix");
        if (path.size() > prefix.size())
          names.emplace_back(absl::StripSuffix(absl::StripPrefix(path, prefix), "/"));
      }
      token = TextOf(list, "NextContinuationToken");
    } while (!token.empty());
    return names;
  }

 private:
  using Headers = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

  static std::string TextOf(const tinyxml2::XMLElement* parent, const char* name) {
    const auto* const child = parent != nullptr ? parent->FirstChildElement(name) : nullptr;
    return child != nullptr && child->GetText() != nullptr ? child->GetText() : "";
  }

  static size_t Receive(char* data, size_t /*one*/, size_t size, void* into) {
    auto& reply = *static_cast<std::string*>(into);
    return reply.append(data, size).size() <= kObjectBytesMax ? size : 0;
  }

  static int ShouldStop(void*, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return runtime::Interrupted() ? 1 : 0;
  }

  static absl::Status Refusal(int64_t status, const std::string& reply) {
    tinyxml2::XMLDocument document;
    document.Parse(reply.data(), reply.size());
    const std::string code = TextOf(document.RootElement(), "Code").substr(0, 100);
    const std::string text =
        absl::StrCat("the store answered ", status, code.empty() ? "" : " ", PercentEncoded(code));
    if (status == 404 && code != "NoSuchBucket") return absl::NotFoundError(text);
    const bool passes = status >= 500 || status == 429 || code == "RequestTimeout";
    return passes ? absl::UnavailableError(text) : absl::FailedPreconditionError(text);
  }

  std::string PathOf(const std::string& name) const {
    return "/" + PercentEncoded(settings_.prefix + name, "/");
  }

  // The store checks the body against its hash.
  Headers HeadersFor(absl::string_view body) const {
    std::string hash(SHA256_DIGEST_LENGTH, '\0');
    SHA256(reinterpret_cast<const unsigned char*>(body.data()), body.size(),
           reinterpret_cast<unsigned char*>(hash.data()));
    std::vector<std::string> lines = {"x-amz-content-sha256: " + absl::BytesToHexString(hash),
                                      "Content-Type: application/octet-stream"};
    if (!settings_.session_token.empty())
      lines.push_back("x-amz-security-token: " + settings_.session_token);
    curl_slist* list = nullptr;
    for (const std::string& line : lines) list = curl_slist_append(list, line.c_str());
    return {list, curl_slist_free_all};
  }

  absl::StatusOr<std::string> Request(const char* method, const std::string& path,
                                      std::optional<absl::string_view> body = {}) const {
    static const CURLcode kStarted = curl_global_init(CURL_GLOBAL_DEFAULT);
    const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(curl_easy_init(),
                                                                   curl_easy_cleanup);
    if (kStarted != CURLE_OK || curl == nullptr) return absl::UnavailableError("libcurl failed");
    const auto set = [&curl](CURLoption option, auto value) {
      curl_easy_setopt(curl.get(), option, value);
    };
    const Headers headers = HeadersFor(body.value_or(""));
    std::string reply;
    set(CURLOPT_URL, absl::StrCat(settings_.endpoint, "/", settings_.bucket, path).c_str());
    set(CURLOPT_PROXY, "");
    set(CURLOPT_CUSTOMREQUEST, method);
    set(CURLOPT_HTTPHEADER, headers.get());
    set(CURLOPT_AWS_SIGV4, absl::StrCat("aws:amz:", settings_.region, ":s3").c_str());
    set(CURLOPT_USERNAME, settings_.key_id.c_str());
    set(CURLOPT_PASSWORD, settings_.secret.c_str());
    if (!settings_.authorities.empty()) set(CURLOPT_CAINFO, settings_.authorities.c_str());
    if (body) {
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body->size()));
      set(CURLOPT_POSTFIELDS, body->data());
    }
    set(CURLOPT_WRITEFUNCTION, &Receive);
    set(CURLOPT_WRITEDATA, &reply);
    set(CURLOPT_XFERINFOFUNCTION, &ShouldStop);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT, 5L);
    set(CURLOPT_LOW_SPEED_LIMIT, 1000L);  // Bytes per second, for the seconds below.
    set(CURLOPT_LOW_SPEED_TIME, 15L);
    const CURLcode sent = curl_easy_perform(curl.get());
    if (sent != CURLE_OK) return absl::UnavailableError(curl_easy_strerror(sent));
    long status = 0;
    curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &status);
    if (status / 100 != 2) return Refusal(status, reply);
    return reply;
  }

  const BucketSettings settings_;
};

std::string BucketVariable(const char* name, const char* otherwise = "") {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : otherwise;
}

}  // namespace

absl::StatusOr<std::shared_ptr<runtime::ObjectStore>> OpenBucket(
    const runtime::ObjectStoreAddress& address) {
  using Halves = std::pair<std::string, std::string>;
  const Halves url =
      absl::StrSplit(absl::StripPrefix(address.url, "s3://"), absl::MaxSplits('?', 1));
  const Halves path = absl::StrSplit(url.first, absl::MaxSplits('/', 1));
  const bool given = !address.access_key_id.empty();
  BucketSettings settings{
      .bucket = path.first,
      .prefix = path.second.empty() || path.second.ends_with('/') ? path.second : path.second + "/",
      .endpoint = BucketVariable("AWS_ENDPOINT_URL"),
      .region = BucketVariable("AWS_REGION", "us-east-1"),
      .key_id = given ? address.access_key_id : BucketVariable("AWS_ACCESS_KEY_ID"),
      .secret = given ? address.secret_access_key : BucketVariable("AWS_SECRET_ACCESS_KEY"),
      .session_token = given ? "" : BucketVariable("AWS_SESSION_TOKEN"),
      .authorities = BucketVariable("AWS_CA_BUNDLE")};
  for (const absl::string_view parameter : absl::StrSplit(url.second, '&', absl::SkipEmpty())) {
    const Halves pair = absl::StrSplit(parameter, absl::MaxSplits('=', 1));
    if (pair.first != "endpoint" && pair.first != "region")
      return absl::InvalidArgumentError(
          "an s3:// place takes only endpoint and region after \"?\"");
    (pair.first == "endpoint" ? settings.endpoint : settings.region) = pair.second;
  }
  if (settings.endpoint.ends_with('/')) settings.endpoint.pop_back();
  if (settings.bucket.empty() || PercentEncoded(settings.bucket) != settings.bucket)
    return absl::InvalidArgumentError("the name of a bucket must follow s3://");
  if (PercentEncoded(settings.region) != settings.region)
    return absl::InvalidArgumentError("the name of the region is malformed");
  if (!settings.endpoint.starts_with("http://") && !settings.endpoint.starts_with("https://")) {
    return absl::InvalidArgumentError(
        "an s3:// place needs ?endpoint=https://HOST, or AWS_ENDPOINT_URL in the environment");
  }
  if (settings.key_id.empty() || settings.secret.empty()) {
    return absl::InvalidArgumentError(
        "an s3:// place needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment, or "
        "the settings backup.access_key_id and backup.secret_access_key");
  }
  return std::make_shared<BucketStore>(std::move(settings));
}

}  // namespace real
