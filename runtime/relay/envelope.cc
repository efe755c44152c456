#include "runtime/relay/envelope.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace runtime {

std::string Envelope::Encode() const {
  return absl::StrCat(origin.value(), " ", target.value(), " ", kind.value(), " ", timeout.count(),
                      " ", lane == Lane::kShared ? 1 : 0, " ", method, "\n", payload);
}

absl::StatusOr<Envelope> Envelope::Decode(absl::string_view bytes) {
  constexpr int kFields = 6;
  const size_t end = bytes.find('\n');
  const std::vector<absl::string_view> fields =
      absl::StrSplit(bytes.substr(0, end), absl::MaxSplits(' ', kFields - 1));
  uint32_t from = 0;
  uint32_t to = 0;
  uint32_t message_kind = 0;
  int64_t nanoseconds = 0;
  bool shared = false;
  const bool valid =
      end != absl::string_view::npos && fields.size() == kFields &&
      absl::SimpleAtoi(fields[0], &from) && absl::SimpleAtoi(fields[1], &to) &&
      absl::SimpleAtoi(fields[2], &message_kind) && absl::SimpleAtoi(fields[3], &nanoseconds) &&
      absl::SimpleAtob(fields[4], &shared) && std::ranges::all_of(fields[5], absl::ascii_isgraph);
  if (!valid) return absl::InvalidArgumentError("malformed relay envelope");
  return Envelope{.origin = NodeId(from),
                  .target = NodeId(to),
                  .kind = MessageKind(message_kind),
                  .timeout = Duration(nanoseconds),
                  .lane = shared ? Lane::kShared : Lane::kOwn,
                  .method = std::string(fields[5]),
                  .payload = std::string(bytes.substr(end + 1))};
}

}  // namespace runtime
