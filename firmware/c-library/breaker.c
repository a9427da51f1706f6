/** The circuit breaker of assembly/resilience/breaker.ts. */
#include "core.h"

static uint32_t or_else(uint32_t value, uint32_t fallback) {
  return value != 0 ? value : fallback;
}

int tardi_breaker_init(tardi_breaker_t* breaker, const tardi_breaker_options_t* options) {
  w2c_core* core = OF(breaker);
  bool has_rates = options->failure_per_mille != 0 || options->slow_per_mille != 0;
  uint32_t calls_min = or_else(options->calls_min, options->window_calls);
  u32 failed = core_breakerInit(core, 0, options->open_ms, or_else(options->half_open_ms, options->open_ms));
  failed |= core_breakerTripConsecutive(core, 0, options->failures_in_a_row);
  failed |= core_breakerProbes(core, 0, or_else(options->probes, 1), or_else(options->successes, 1));
  /* A breaker that could never open is a mistake. */
  failed |= has_rates ? calls_min > options->window_calls : options->failures_in_a_row == 0;
  if (has_rates && !failed)
    failed = core_breakerWindowByCount(core, 0, options->window_calls) |
             core_breakerTripRates(core, 0, options->failure_per_mille, options->slow_per_mille,
                                   options->slow_us, calls_min);
  return failed ? TARDI_ARGUMENT : 0;
}

int32_t tardi_breaker_acquire(tardi_breaker_t* breaker, uint64_t now_us) {
  return core_breakerAcquire(OF(breaker), 0, now_us);
}

int tardi_breaker_return(tardi_breaker_t* breaker, int32_t permit, tardi_outcome_t outcome, uint32_t took_us,
                         uint64_t now_us) {
  return core_breakerReturn(OF(breaker), 0, permit, outcome, took_us, now_us);
}

tardi_breaker_state_t tardi_breaker_state(const tardi_breaker_t* breaker, uint64_t now_us) {
  return (tardi_breaker_state_t)core_breakerState(OF(breaker), 0, now_us);
}
