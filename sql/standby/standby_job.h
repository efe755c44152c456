// The job of a standby: it completes the first copy, and then applies the stream. It never fails:
// after an error it stores the error for the views, waits, and goes on from the stored position.
//
// Guarantee: each transaction of the standby applies whole windows of the stream, and moves the
//            position behind them. Only a committed position is confirmed (SB-WINDOW).
// Bounds:    a few megabytes of a window wait in memory. The rest goes straight into the
//            transaction, which keeps it in temporary files (TX-STAGE).
#ifndef SQL_STANDBY_STANDBY_JOB_H_
#define SQL_STANDBY_STANDBY_JOB_H_

#include "sql/frame/shared/loop_shared.h"

namespace sql::standby {

// `database` must be the node's primary one.
void RegisterStandbyJob(LoopShared* database);

}  // namespace sql::standby

#endif  // SQL_STANDBY_STANDBY_JOB_H_
