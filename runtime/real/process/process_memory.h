// The MemoryGauge of a real process. It measures what the kernel would kill the process for: its
// resident memory, without the mapped files.
//
// While memory is tight, the allocator gives freed pages back before they count, and the process
// takes no new huge pages, whose unused parts would count too.
//
// Concurrency: any thread.
#ifndef RUNTIME_REAL_PROCESS_PROCESS_MEMORY_H_
#define RUNTIME_REAL_PROCESS_PROCESS_MEMORY_H_

#include "runtime/admission/memory_gauge.h"

namespace real {

// Installs the gauge for the rest of the process's life. Only the first call's marks count.
void WatchProcessMemory(const runtime::MemoryMarks& marks);

}  // namespace real

#endif  // RUNTIME_REAL_PROCESS_PROCESS_MEMORY_H_
