#include "runtime/admission/kernel/shares.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace runtime {
namespace {

// One short statement or commit claims this much time. That is far more than it uses, because a
// client that waits for each answer loses its rate long before the processors are full.
constexpr std::chrono::duration<double> kClaimOfShortWork = std::chrono::milliseconds(4);
// Reports claim this multiple of what they use, because jobs may be keeping them from using more.
constexpr double kClaimOfReports = 2;
// Claims below this part of the cores limit nothing. A node's own upkeep stays under it.
constexpr double kClaimMin = 0.1;
// A class leaves this many cores idle, times the square root of their number: the more cores there
// are, the fuller they can be before short work waits. Jobs leave more, so they give way first.
constexpr ByPriority<double> kReserve{{0, 0.4, 0.5}};
// A class may save up this much time, so that a little work now and then never rests.
constexpr std::chrono::duration<double> kSavedMax = std::chrono::milliseconds(50);
// A shorter rest is not worth its thread switches. The next one makes up for it.
constexpr Duration kRestMin = std::chrono::milliseconds(1);

}  // namespace

void Shares::Read(ProcessorTime time, uint64_t short_work, MonotonicTime now) {
  const Seconds passed = now - read_at_;
  double idle = time.cores - (time.used - reading_.used) / passed;
  if (time.idle && reading_.idle) idle = std::min(idle, (*time.idle - *reading_.idle) / passed);
  double claimed = static_cast<double>(short_work) * kClaimOfShortWork / passed;
  for (const Priority priority : {Priority::kReport, Priority::kJob}) {
    Class& own = classes_[priority];
    const double used = std::exchange(own.worked, {}) / passed;
    if (claimed < kClaimMin * time.cores) {
      own.share.reset();
      own.saved = {};
    } else {
      const double spare = idle - kReserve[priority] * std::sqrt(time.cores);
      const double before = own.share.value_or(time.cores);
      const double wanted = spare < 0 ? std::min(before, used) + spare : before + spare / 2;
      const double least = std::max(kFloor[priority] * time.cores, time.cores - claimed);
      own.share = std::clamp(wanted, least, time.cores);
    }
    claimed += kClaimOfReports * used;
  }
  reading_ = std::move(time);
  read_at_ = now;
}

Duration Shares::Spend(Priority priority, Duration work, MonotonicTime now) {
  Class& own = classes_[priority];
  own.worked += work;
  // Several threads read the clock, so `now` may go back a little.
  const Seconds passed = std::max(now - own.earned_until, Duration(0));
  own.earned_until = std::max(own.earned_until, now);
  if (!own.share) return {};
  own.saved = std::min(own.saved + *own.share * passed, kSavedMax) - work;
  own.saved = std::max(own.saved, -*own.share * Seconds(kRestMax));
  const auto rest = std::chrono::duration_cast<Duration>(-own.saved / *own.share);
  return rest < kRestMin ? Duration(0) : std::min({rest, kRestPerWork * work, kRestMax});
}

}  // namespace runtime
