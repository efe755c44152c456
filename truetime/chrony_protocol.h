// Encodes requests and decodes replies of chronyd's command protocol, version 6. Does no I/O.
//
// Covers only the commands that TrueTime uses: tracking (the clock's offset and error bound) and
// the list of sources. All integers are big-endian. A request is padded with zeros to the length of
// its reply: chronyd refuses a shorter one, to prevent traffic amplification.
//
//   request  version type=1 0 0 | command:16 attempt:16 | sequence:32 | 0:32 0:32 |
//            arguments | padding
//   reply    version type=2 0 0 | command:16 reply:16 | status:16 0:16 0:16 0:16 |
//            sequence:32 | 0:32 0:32 | body
//
// The decoders accept arbitrary bytes. They return DATA_LOSS if the bytes are not a reply to the
// request, UNIMPLEMENTED for another protocol version, and PERMISSION_DENIED or UNAVAILABLE if
// chronyd refused the request.
#ifndef TRUETIME_CHRONY_PROTOCOL_H_
#define TRUETIME_CHRONY_PROTOCOL_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"

namespace truetime {

// chrony's 32-bit float has a signed 7-bit exponent and a signed 25-bit coefficient c. Its value is
// c * 2^(exponent - 25), with a rounding error of less than one unit of the coefficient.
struct ChronyFloat {
  double value = 0;
  double rounding = 0;
};
ChronyFloat DecodeChronyFloat(uint32_t bits);

enum class ChronyLeapStatus : uint16_t {
  kNormal = 0,
  kInsertSecond = 1,
  kDeleteSecond = 2,
  kUnsynchronised = 3,
};

// The reply to `tracking`. The root dispersion includes its growth up to the time of the reply.
struct ChronyTracking {
  static constexpr uint32_t kLocalReference = 0x7F7F0101;  // chronyd follows its own clock.

  uint32_t reference_id = 0;
  std::string reference_address;  // Empty if the reference has no IP address.
  uint16_t stratum = 0;           // 0 if chronyd is not synchronised.
  uint16_t leap_status = 0;       // A ChronyLeapStatus; a newer chronyd may send other values.
  runtime::Timestamp reference_time;
  // In seconds. chronyd's estimate of the time is CLOCK_REALTIME plus `correction`.
  ChronyFloat correction;
  ChronyFloat last_offset;
  ChronyFloat rms_offset;
  // The next three fields are in parts per million.
  ChronyFloat frequency;
  ChronyFloat residual_frequency;
  ChronyFloat skew;
  // The durations below are in seconds.
  ChronyFloat root_delay;
  ChronyFloat root_dispersion;
  ChronyFloat last_update_interval;
};

// The reply to `source data`: one of chronyd's sources.
struct ChronySourceReport {
  static constexpr uint16_t kSelected = 0;
  static constexpr uint16_t kCombined = 4;  // Its offset is averaged with the selected source's.

  std::string address;
  bool reference_clock = false;  // Otherwise it is an NTP server or peer.
  int16_t poll = 0;              // The interval between two polls is 2^poll seconds.
  uint16_t stratum = 0;
  uint16_t state = 0;         // kSelected for the source that the clock follows.
  uint16_t reachability = 0;  // A bit for each of the last eight polls, set if it was answered.
  uint32_t seconds_since_sample = 0;
};

std::string EncodeTrackingRequest(uint32_t sequence);
std::string EncodeSourceCountRequest(uint32_t sequence);
std::string EncodeSourceRequest(uint32_t sequence, uint32_t index);

absl::StatusOr<ChronyTracking> DecodeTrackingReply(absl::string_view reply, uint32_t sequence);
absl::StatusOr<uint32_t> DecodeSourceCountReply(absl::string_view reply, uint32_t sequence);
absl::StatusOr<ChronySourceReport> DecodeSourceReply(absl::string_view reply, uint32_t sequence);

// Returns the reference's address ("192.0.2.7"), the name of a reference clock ("[GPS]"), or the id
// in hexadecimal if it is not text ("7F7F0101").
std::string ChronyReferenceName(const ChronyTracking& tracking);

}  // namespace truetime

#endif  // TRUETIME_CHRONY_PROTOCOL_H_
