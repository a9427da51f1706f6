/** The back-off and the rate limiters of assembly/resilience. */
#include "core.h"

int tardi_retry_init(tardi_retry_t* retry, const tardi_retry_options_t* options) {
  return core_retryInit(OF(retry), 0, options->backoff, options->base_us, options->cap_us, options->attempts,
                        options->jitter);
}
int64_t tardi_retry_next(tardi_retry_t* retry, uint32_t failures, uint32_t random_bits) {
  return core_retryNext(OF(retry), 0, failures, random_bits);
}

int tardi_bucket_init(tardi_bucket_t* bucket, uint32_t limit, uint32_t period_us, uint32_t burst,
                      uint64_t now_us) {
  return core_bucketInit(OF(bucket), 0, limit, period_us, burst, now_us);
}
int tardi_bucket_take(tardi_bucket_t* bucket, uint32_t tokens, uint64_t now_us) {
  return core_bucketTake(OF(bucket), 0, tokens, now_us);
}
uint64_t tardi_bucket_wait_us(const tardi_bucket_t* bucket, uint32_t tokens, uint64_t now_us) {
  return core_bucketWaitUs(OF(bucket), 0, tokens, now_us);
}

int tardi_gcra_init(tardi_gcra_t* gcra, uint32_t limit, uint32_t period_us, uint32_t burst) {
  return core_gcraInit(OF(gcra), 0, limit, period_us, burst);
}
int tardi_gcra_take(tardi_gcra_t* gcra, uint32_t tokens, uint64_t now_us) {
  return core_gcraTake(OF(gcra), 0, tokens, now_us);
}
int64_t tardi_gcra_reserve(tardi_gcra_t* gcra, uint32_t tokens, uint64_t now_us) {
  return core_gcraReserve(OF(gcra), 0, tokens, now_us);
}

int tardi_window_init(tardi_window_t* window, uint32_t limit, uint32_t period_us, bool is_sliding,
                      uint64_t now_us) {
  window->is_sliding = is_sliding;
  return core_windowInit(OF(window), 0, limit, period_us, now_us);
}
int tardi_window_take(tardi_window_t* window, uint32_t tokens, uint64_t now_us) {
  if (window->is_sliding) return core_slidingTake(OF(window), 0, tokens, now_us);
  return core_fixedTake(OF(window), 0, tokens, now_us);
}
