// NameThisThread: sets the name shown by `top -H`, debuggers and profilers (at most 15 bytes).
#ifndef RUNTIME_REAL_THREADS_THREAD_NAME_H_
#define RUNTIME_REAL_THREADS_THREAD_NAME_H_

#include <pthread.h>

namespace real {

inline void NameThisThread(const char* name) { (void)pthread_setname_np(pthread_self(), name); }

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_THREAD_NAME_H_
