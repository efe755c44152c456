// RunFastest: runs a loop with the best vector instructions that the processor has (simd_loops.h).
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_RUN_FASTEST_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_RUN_FASTEST_H_

namespace sql::simd {

#if defined(__x86_64__)
bool UsesAvx2();

template <auto kLoop, typename... Parameters>
[[gnu::target("avx2")]] auto RunWithAvx2(Parameters... parameters) {
  return kLoop(parameters...);
}
#endif

// `kLoop` must be always_inline, so that each caller compiles it for its own instructions.
template <auto kLoop, typename... Parameters>
auto RunFastest(Parameters... parameters) {
#if defined(__x86_64__)
  if (UsesAvx2()) return RunWithAvx2<kLoop>(parameters...);
#endif
  return kLoop(parameters...);
}

}  // namespace sql::simd

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_RUN_FASTEST_H_
