#include "runtime/real/objects/bucket_replies.h"

#include <tinyxml2.h>

#include <algorithm>
#include <array>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/real/objects/bucket_address.h"

namespace real {

namespace {

// The codes with a status below 500 for which S3's documentation advises another try.
constexpr std::array<absl::string_view, 11> kPassingCodes = {"BadDigest",
                                                             "ConditionalRequestConflict",
                                                             "IncompleteBody",
                                                             "OperationAborted",
                                                             "RequestLimitExceeded",
                                                             "RequestTimeout",
                                                             "SlowDown",
                                                             "TemporaryRedirect",
                                                             "Throttling",
                                                             "ThrottlingException",
                                                             "XAmzContentSHA256Mismatch"};

std::string TextOf(const tinyxml2::XMLElement* parent, const char* name) {
  const auto* const child = parent != nullptr ? parent->FirstChildElement(name) : nullptr;
  return child != nullptr && child->GetText() != nullptr ? child->GetText() : "";
}

// Shortens a store's text and keeps only printable characters, because it goes onto terminals.
std::string Quotable(std::string text) {
  constexpr size_t kBytesMax = 300;
  text.resize(std::min(text.size(), kBytesMax));
  std::ranges::replace_if(text, [](unsigned char c) { return !absl::ascii_isprint(c); }, ' ');
  absl::RemoveExtraAsciiWhitespace(&text);
  return std::string(absl::StripSuffix(text, "."));
}

std::string FormDecoded(absl::string_view text) {
  const auto is_hex = [](unsigned char c) { return absl::ascii_isxdigit(c); };
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    const absl::string_view digits = text.substr(i + 1, 2);
    if (text[i] == '%' && digits.size() == 2 && std::ranges::all_of(digits, is_hex)) {
      plain += absl::HexStringToBytes(digits);
      i += 2;
    } else {
      plain += text[i] == '+' ? ' ' : text[i];
    }
  }
  return plain;
}

bool MayPassAtStore(int64_t status, const std::string& code, bool key_may_change) {
  if (code == "ExpiredToken" || code == "TokenRefreshRequired") return key_may_change;
  // A missing feature (501), a wrong version of HTTP (505) and a full store (507) do not pass.
  if (status == 501 || status == 505 || status == 507) return false;
  return status >= 500 || status == 408 || status == 429 ||
         std::ranges::count(kPassingCodes, code) > 0;
}

// A rule that moves a file to an archive class makes it unreadable, and changes only that class.
runtime::ListedFile FileOfEntry(const std::string& name, const tinyxml2::XMLElement* entry) {
  runtime::ListedFile file{name};
  if (uint64_t bytes = 0; absl::SimpleAtoi(TextOf(entry, "Size"), &bytes)) file.bytes = bytes;
  file.stamp =
      TextOf(entry, "ETag") + TextOf(entry, "LastModified") + TextOf(entry, "StorageClass");
  return file;
}

absl::Status UntrustedListing(absl::string_view why) {
  return absl::FailedPreconditionError(absl::StrCat("the store's listing ", why));
}

}  // namespace

absl::Status RefusalOf(const BucketReply& reply, bool key_may_change) {
  tinyxml2::XMLDocument document;
  document.Parse(reply.body.data(), reply.body.size());
  const auto field = [&](const char* name) {
    return Quotable(TextOf(document.RootElement(), name));
  };
  const std::string code = field("Code");
  std::string text = absl::StrCat("the store answered ", reply.status);
  const auto add = [&text](const char* before, const std::string& value) {
    if (!value.empty()) absl::StrAppend(&text, before, value);
  };
  add(" ", code);
  add(": ", field("Message"));
  if (reply.status == 301 || reply.status == 307 || reply.status == 400) {
    add("; the bucket is in the region ",
        field("Region").empty() ? Quotable(reply.region) : field("Region"));
    add("; its endpoint is ", field("Endpoint"));
  }
  if (reply.status == 404 && code != "NoSuchBucket") return absl::NotFoundError(text);
  return MayPassAtStore(reply.status, code, key_may_change) ? absl::AbortedError(text)
                                                            : absl::FailedPreconditionError(text);
}

// The signature needs the parameters in alphabetical order.
std::string BucketListing::Query() const {
  return absl::StrCat(
      "?", token_.empty() ? "" : "continuation-token=" + PercentEncoded(token_) + "&",
      "delimiter=%2F&", marker_.empty() ? "list-type=2" : "marker=" + PercentEncoded(marker_),
      "&prefix=", PercentEncoded(prefix_));
}

std::vector<runtime::ListedFile> BucketListing::files() const {
  std::vector<runtime::ListedFile> files;
  files.reserve(files_.size());
  for (const auto& [name, file] : files_) files.push_back(file);
  return files;
}

absl::Status BucketListing::AddPage(const std::string& xml) {
  tinyxml2::XMLDocument document;
  if (document.Parse(xml.data(), xml.size()) != tinyxml2::XML_SUCCESS &&
      absl::StrContains(xml, "<ListBucketResult")) {
    return absl::AbortedError("the store's listing is cut off");
  }
  const tinyxml2::XMLElement* const list = document.FirstChildElement("ListBucketResult");
  if (list == nullptr) return absl::FailedPreconditionError("the endpoint does not speak S3");
  const auto decoded = [encoded = TextOf(list, "EncodingType") == "url"](const std::string& text) {
    return encoded ? FormDecoded(text) : text;
  };
  std::string last;
  for (const auto* entry = list->FirstChildElement(); entry != nullptr;
       entry = entry->NextSiblingElement()) {
    const std::string path = decoded(TextOf(entry, "Key") + TextOf(entry, "Prefix"));
    if (path.empty()) continue;
    if (!path.starts_with(prefix_))
      return UntrustedListing("has \"" + Quotable(path) + "\", which is outside the folder");
    last = std::max(last, path);
    const std::string rest = path.substr(prefix_.size());
    if (const std::string name = rest.substr(0, rest.find('/')); !name.empty())
      files_.try_emplace(name, name == rest ? FileOfEntry(name, entry) : runtime::ListedFile{name});
  }
  token_ = TextOf(list, "NextContinuationToken");
  const std::string truncated = absl::AsciiStrToLower(TextOf(list, "IsTruncated"));
  marker_ = token_.empty() ? decoded(TextOf(list, "NextMarker")) : "";
  done_ = truncated == "false" || (truncated != "true" && token_.empty() && marker_.empty());
  if (done_) return absl::OkStatus();
  if (token_.empty() && marker_.empty()) marker_ = last;
  if (const std::string next = token_ + marker_; next.empty() || !visited_.insert(next).second)
    return UntrustedListing("is incomplete, and does not go on");
  return absl::OkStatus();
}

}  // namespace real
