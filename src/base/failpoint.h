#pragma once

#include <cstddef>

namespace rkv {

// A named place in the code where a test can cause a failure. The macros below place failpoints in
// the code. They are static objects that form a list before main(). A failpoint that is not armed
// costs one comparison. Only build/failpoints/rkvd and unit tests can arm them; the actions are
// defined elsewhere (src/os/posix/failpoints.h).
class Failpoint {
 public:
  // The action at an armed failpoint.
  class Action {
   public:
    virtual ~Action() = default;
    // Runs on the thread that reached the failpoint; several threads may run it at once. Returns
    // true if the operation after the failpoint must fail instead of being done.
    virtual bool happen() = 0;
  };

  // `name` must live as long as the failpoint. `can_fail`: the code at this place makes the
  // operation fail if happen() returns true. Other places ignore the result.
  Failpoint(const char* name, bool can_fail) noexcept
      : name_(name), can_fail_(can_fail), next_(latest) {
    latest = this;
  }
  Failpoint(const Failpoint&) = delete;
  Failpoint& operator=(const Failpoint&) = delete;

  const char* name() const { return name_; }
  bool can_fail() const { return can_fail_; }

  // The failpoints of this program, in no order; nullptr after the last one.
  static Failpoint* first() { return latest; }
  Failpoint* next() const { return next_; }

  // Sets the action of this failpoint; nullptr for none. Call it before the program starts its
  // threads, or after they have ended. The action is not owned.
  void arm(Action* action) { action_ = action; }

  // Called when the program reaches the failpoint. Returns true if the next operation must fail.
  bool reached() { return action_ != nullptr && action_->happen(); }

 private:
  static inline Failpoint* latest = nullptr;

  const char* const name_;
  const bool can_fail_;
  Failpoint* const next_;
  Action* action_ = nullptr;
};

// A name as a template argument.
template <std::size_t size>
struct FailpointName {
  constexpr FailpointName(const char (&name)[size]) {
    for (std::size_t i = 0; i < size; ++i) text[i] = name[i];
  }
  char text[size]{};
};

// The one failpoint of its name.
template <FailpointName name, bool can_fail>
struct NamedFailpoint {
  static inline Failpoint failpoint{name.text, can_fail};
};

}  // namespace rkv

// RKV_FAILPOINT(name); is a failpoint where the process can be killed, or be delayed.
// RKV_FAILPOINT_FAILS(name) is one where the operation can also fail: it is true if it must.
//
// Names are PART_before_WHAT or PART_after_WHAT.
#define RKV_FAILPOINT(name) \
  static_cast<void>(::rkv::NamedFailpoint<#name, false>::failpoint.reached())
#define RKV_FAILPOINT_FAILS(name) (::rkv::NamedFailpoint<#name, true>::failpoint.reached())
