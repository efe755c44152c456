// An ObjectStore in a bucket of an S3-like service. libcurl sends and signs the requests.
#include <curl/curl.h>
#include <openssl/evp.h>

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/objects/bucket_address.h"
#include "runtime/real/objects/bucket_replies.h"
#include "runtime/real/objects/object_stores.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/world/object_store.h"

namespace real {

namespace {

using CurlHandle = std::unique_ptr<CURL, decltype(&curl_easy_cleanup)>;
using CurlHeaders = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

// The process's idle handles. A handle keeps its connections open for the next request.
class CurlPool {
 public:
  static CurlPool& Get() {
    static auto* const kPool = new CurlPool;
    return *kPool;
  }

  // Returns null if libcurl fails.
  CurlHandle Take() {
    const std::lock_guard lock(mutex_);
    if (idle_.empty()) return {started_ ? curl_easy_init() : nullptr, curl_easy_cleanup};
    CurlHandle handle = std::move(idle_.back());
    idle_.pop_back();
    return handle;
  }

  void Return(CurlHandle handle) {
    constexpr size_t kIdleMax = 8;
    curl_easy_reset(handle.get());
    const std::lock_guard lock(mutex_);
    if (idle_.size() < kIdleMax) idle_.push_back(std::move(handle));
  }

 private:
  const bool started_ = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
  std::mutex mutex_;
  std::vector<CurlHandle> idle_;
};

// Returns "" if OpenSSL lacks the function.
std::string DigestOf(absl::string_view bytes, const EVP_MD* function) {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned int size = 0;
  EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()), &size,
             function, nullptr);
  return digest.substr(0, size);
}

// The store checks the body against its hashes. A bucket with Object Lock demands Content-MD5.
CurlHeaders HeadersFor(std::optional<absl::string_view> body, const AccessKey& key) {
  std::vector<std::string> lines = {
      "x-amz-content-sha256: " + absl::BytesToHexString(DigestOf(body.value_or(""), EVP_sha256())),
      "Content-Type: application/octet-stream"};
  if (const std::string md5 = body ? DigestOf(*body, EVP_md5()) : ""; !md5.empty())
    lines.push_back("Content-MD5: " + absl::Base64Escape(md5));
  if (!key.session_token.empty()) lines.push_back("x-amz-security-token: " + key.session_token);
  curl_slist* list = nullptr;
  for (const std::string& line : lines) list = curl_slist_append(list, line.c_str());
  return {list, curl_slist_free_all};
}

absl::Status FailureOfTransfer(CURLcode code) {
  switch (code) {
    case CURLE_WRITE_ERROR:
      return absl::FailedPreconditionError("the reply is larger than any file of a backup");
    case CURLE_URL_MALFORMAT:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
      return absl::FailedPreconditionError(curl_easy_strerror(code));
    default:
      return absl::UnavailableError(curl_easy_strerror(code));
  }
}

class BucketStore final : public runtime::ObjectStore {
 public:
  explicit BucketStore(BucketAddress address) : address_(std::move(address)) {}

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

  absl::StatusOr<std::vector<runtime::ListedFile>> ListFiles(const std::string& folder) override {
    BucketListing listing(address_.prefix + (folder.empty() ? "" : folder + "/"));
    while (!listing.done()) {
      ASSIGN_OR_RETURN(const std::string page,
                       Request("GET", (address_.bucket_in_host ? "/" : "") + listing.Query()));
      RETURN_IF_ERROR(listing.AddPage(page));
    }
    return listing.files();
  }

 private:
  static size_t Receive(char* data, size_t /*one*/, size_t size, void* into) {
    auto& reply = *static_cast<std::string*>(into);
    return reply.append(data, size).size() <= kObjectBytesMax ? size : 0;
  }

  static int ShouldStop(void*, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return runtime::Interrupted() ? 1 : 0;
  }

  std::string PathOf(const std::string& name) const {
    return "/" + PercentEncoded(address_.prefix + name, "/");
  }

  absl::StatusOr<std::string> Request(const char* method, const std::string& path,
                                      std::optional<absl::string_view> body = {}) const {
    ASSIGN_OR_RETURN(const AccessKey key, address_.CurrentKey());
    CurlHandle curl = CurlPool::Get().Take();
    if (curl == nullptr) return absl::UnavailableError("libcurl failed");
    absl::StatusOr<BucketReply> reply = Send(curl.get(), method, path, body, key);
    CurlPool::Get().Return(std::move(curl));
    RETURN_IF_ERROR(reply.status());
    if (reply->status / 100 == 2) return std::move(reply->body);
    // A store may quote the request in its message.
    absl::StrReplaceAll({{key.session_token, "<hidden>"}}, &reply->body);
    return RefusalOf(*reply, /*key_may_change=*/!address_.key_file.empty());
  }

  absl::StatusOr<BucketReply> Send(CURL* curl, const char* method, const std::string& path,
                                   std::optional<absl::string_view> body,
                                   const AccessKey& key) const {
    const auto set = [curl](CURLoption option, auto value) {
      curl_easy_setopt(curl, option, value);
    };
    const CurlHeaders headers = HeadersFor(body, key);
    BucketReply reply;
    set(CURLOPT_URL, (address_.base_url + path).c_str());
    set(CURLOPT_PROXY, "");
    set(CURLOPT_CUSTOMREQUEST, method);
    set(CURLOPT_HTTPHEADER, headers.get());
    set(CURLOPT_AWS_SIGV4, absl::StrCat("aws:amz:", address_.region, ":s3").c_str());
    set(CURLOPT_USERNAME, key.id.c_str());
    set(CURLOPT_PASSWORD, key.secret.c_str());
    if (!address_.authorities.empty()) set(CURLOPT_CAINFO, address_.authorities.c_str());
    if (body) {
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body->size()));
      set(CURLOPT_POSTFIELDS, body->data());
    }
    set(CURLOPT_WRITEFUNCTION, &Receive);
    set(CURLOPT_WRITEDATA, &reply.body);
    set(CURLOPT_XFERINFOFUNCTION, &ShouldStop);
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT, 5L);
    set(CURLOPT_LOW_SPEED_LIMIT, 1000L);  // Bytes per second, for the seconds below.
    set(CURLOPT_LOW_SPEED_TIME, 15L);
    const CURLcode sent = curl_easy_perform(curl);
    if (sent != CURLE_OK) return FailureOfTransfer(sent);
    long status = 0;
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    reply.status = status;
    curl_header* region = nullptr;
    if (curl_easy_header(curl, "x-amz-bucket-region", 0, CURLH_HEADER, -1, &region) == CURLHE_OK)
      reply.region = region->value;
    return reply;
  }

  const BucketAddress address_;
};

}  // namespace

absl::StatusOr<std::shared_ptr<runtime::ObjectStore>> OpenBucket(
    const runtime::ObjectStoreAddress& address) {
  ASSIGN_OR_RETURN(BucketAddress bucket, ParseBucketAddress(address));
  return std::make_shared<BucketStore>(std::move(bucket));
}

}  // namespace real
