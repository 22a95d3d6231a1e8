#include "etcd/transport/reply_queue.h"

#include <cppunit/extensions/HelperMacros.h>
#include <etcd.pb.h>

#include <cstddef>
#include <memory>
#include <string>

namespace rkv::etcd {
namespace {

class ReplyQueueTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ReplyQueueTest);
  CPPUNIT_TEST(a_head_and_its_parts_are_one_message);
  CPPUNIT_TEST(a_part_of_many_queues_counts_once);
  CPPUNIT_TEST_SUITE_END();

  void a_head_and_its_parts_are_one_message() {
    pb::RangeResponse head;
    head.set_count(3);
    for (const std::size_t step : {1U, 7U, 100'000U}) {
      ReplyQueue queue(shared_);
      queue.add(head, {part_of(10), part_of(5000), part_of(20)});
      queue.add(head, {});
      std::string bytes;
      while (queue.unsent() > 0) bytes += take(queue, step);
      const std::size_t last_size = ReplyQueue::kFrameHeadSize + head.ByteSizeLong();
      const std::size_t size = bytes.size() - last_size - ReplyQueue::kFrameHeadSize;
      CPPUNIT_ASSERT_EQUAL(
          std::string({0, 0, 0, static_cast<char>(size >> 8U), static_cast<char>(size)}),
          bytes.substr(0, ReplyQueue::kFrameHeadSize));
      pb::RangeResponse whole;
      CPPUNIT_ASSERT(whole.ParseFromString(bytes.substr(ReplyQueue::kFrameHeadSize, size)));
      CPPUNIT_ASSERT(whole.count() == 3 && whole.kvs_size() == 3);
      CPPUNIT_ASSERT(whole.kvs(0).value().size() == 10 && whole.kvs(2).value().size() == 20);
      CPPUNIT_ASSERT_EQUAL(std::size_t{0}, queue.bytes());
    }
  }

  void a_part_of_many_queues_counts_once() {
    const auto part = part_of(5000);
    const std::size_t size = part->bytes.size();
    ReplyQueue reader(shared_);
    ReplyQueue idler(shared_);
    {
      ReplyQueue lost(shared_);
      for (ReplyQueue* const queue : {&reader, &idler, &lost})
        queue->add(pb::RangeResponse(), {part});
      CPPUNIT_ASSERT_EQUAL(2 * size, shared_);
    }
    take(reader, size);
    CPPUNIT_ASSERT_EQUAL(size,
                         reader.bytes() + idler.bytes() - shared_ - ReplyQueue::kFrameHeadSize);
    take(reader, size);
    CPPUNIT_ASSERT(shared_ == 0 && idler.bytes() > size);
  }

  static std::shared_ptr<EncodedFields> part_of(std::size_t value_size) {
    pb::RangeResponse fields;
    fields.add_kvs()->set_value(std::string(value_size, 'v'));
    return std::make_shared<EncodedFields>(fields);
  }
  static std::string take(ReplyQueue& queue, std::size_t size) {
    std::string bytes(size, '\0');
    bytes.resize(queue.take(bytes.data(), size));
    return bytes;
  }

  std::size_t shared_ = 0;
};
CPPUNIT_TEST_SUITE_REGISTRATION(ReplyQueueTest);

}  // namespace
}  // namespace rkv::etcd
