"""Wrong calls of RESTORE are refused. They end no replica, and change no data."""

from access_calls import ask
from live_restore_calls import NO_ID, Contents, Phase, Step, record, restore
from live_restore_harness import Cluster, take_step, try_step
from tls_harness import Case, main, wait_until

HIGHEST = (1 << 64) - 1
LEASE = record('', '', lease=7, ttl_ms=600_000)


def of_snapshot(key, lease=0):
    return record(key, version=1, created=2, modified=3, lease=lease)


# The records, and what the plan says of them.
WRONG_DUMPS = {
    'garbage': (b'\xff' * 99, {}),
    'a cut record': (record('a')[:-4], {}),
    'an empty key': (record(''), {}),
    'too long a key': (record('k' * 4097), {}),
    'too long a value': (record('a', bytes((3 << 20) + 1)), {}),
    'too few keys': (record('a'), {'keys': 2}),
    'too many keys': (record('a') + record('b'), {}),
    'a key twice, counted once': (record('a') * 2, {}),
    'too many bytes': (record('a', 'value'), {'size': 2}),
    'no TTL': (record('a', lease=7), {}),
    'an endless TTL': (record('a', lease=7, ttl_ms=HIGHEST), {}),
    'a lease beyond the plan': (record('a', lease=7, ttl_ms=5000), {'lease_memory': 0}),
}
WRONG_SNAPSHOTS = {
    'no version': (record('a', created=1, modified=1), {}),
    'created after its change': (record('a', version=1, created=3, modified=2), {}),
    'a revision of the future': (record('a', version=1, created=1, modified=HIGHEST), {}),
    'a missing lease': (of_snapshot('a', 7), {}),
    'a lease after a key': (of_snapshot('a') + LEASE, {}),
    'a lease without an id': (record('', ttl_ms=5000) + of_snapshot('a'), {}),
}


def await_staging(replica, plan):
    wait_until(lambda: take_step(replica).phase != Phase.STAGING, replica.log)
    return take_step(replica, Step.REPORT, plan.id)


def stage(replicas, records_of_each, **contents):
    """Returns the plan, and the report of each member."""
    plan = take_step(replicas[0], Step.PLAN, plan=take_step(replicas[0]).draft(**contents)).plan
    for each in replicas[1:]:
        take_step(each, Step.BEGIN, plan.id, plan)
    for each, records in zip(replicas, records_of_each):
        take_step(each, Step.PART, plan.id, records=records)
        try_step(each, Step.END, plan.id, part=1)
    return plan, [await_staging(each, plan) for each in replicas]


def commit(driver, plan, receipts):
    try:
        try_step(driver, Step.COMMIT, plan.id, receipts=list(enumerate(receipts, 1)))
    except ConnectionError:  # a member that holds hangs up
        pass


class WrongCalls(Case):
    def expect(self, status, replica, *arguments, **named):
        answer = try_step(replica, *arguments, **named)
        self.assertEqual(answer.status, status, (answer.reason, arguments, named))

    def check_records(self, replication, table, **common):
        cluster = Cluster.with_backup(self, replication, count=1)
        for name, (records, contents) in table.items():
            with self.subTest(name):
                plan, (report,) = stage(cluster.replicas, [records], **common, **contents)
                take_step(cluster.replicas[0], Step.DROP, plan.id)
                self.assertEqual(report.phase, Phase.IDLE)
                self.assertRegex(report.why_dropped, '^replica 1: .')
        cluster.expect_old()

    def test_records_of_a_dump(self):
        self.check_records('paxos', WRONG_DUMPS)

    def test_records_of_a_snapshot(self):
        self.check_records('paxos', WRONG_SNAPSHOTS, is_snapshot=True)

    def test_records_that_need_paxos(self):
        self.check_records('2pc', {'a lease': (record('a', lease=7, ttl_ms=5000), {}),
                                   'a long key': (record('k' * 1025), {})})

    def test_the_last_of_repeated_records_counts(self):
        cluster = Cluster.with_backup(self, count=1)
        records = LEASE * 2 + of_snapshot('a', 7) + of_snapshot('b', 7) * 2 + of_snapshot('a')
        plan, (report,) = stage(cluster.replicas, [records], is_snapshot=True, keys=4)
        commit(cluster.replicas[0], plan, [report.receipt])
        self.assertEqual(cluster.settle(), plan.id.hex())
        cluster.rkv('lease', 'revoke', f'{7:016x}')
        self.assertEqual(cluster.data(), 'a\t1\n')
        self.assertEqual(cluster.json('limit')['size_bytes'], 2 + 64)

    def test_plans(self):
        cluster = Cluster.with_backup(self)
        driver, other, _ = cluster.replicas
        good = take_step(driver).draft()._replace(id=b'x' * 16, revision=1 << 40, epoch=100)
        old = good.old
        for status, changes in (
                ('INVALID', {'id': NO_ID}),
                ('INVALID', {'id': old.cluster}),
                ('INVALID', {'level': HIGHEST}),
                ('INVALID', {'revision': HIGHEST}),
                ('INVALID', {'epoch': HIGHEST}),
                ('INVALID', {'old': old._replace(disks=[])}),
                ('UNAVAILABLE', {'revision': 0}),
                ('UNAVAILABLE', {'epoch': 0}),
                ('UNAVAILABLE', {'old': old._replace(disks=old.disks[:1])}),
                ('UNAVAILABLE', {'old': old._replace(cluster=b'y' * 16)}),
                ('UNAVAILABLE', {'old': old._replace(members_slot=5)}),
                ('OVER_LIMIT', {'contents': Contents(size=1 << 60)}),
                ('OVER_LIMIT', {'contents': Contents(lease_memory=HIGHEST)})):
            self.expect(status, other, Step.BEGIN, good.id, good._replace(**changes))
        self.expect('INVALID', driver, Step.PLAN)
        self.expect('INVALID', driver, Step.PLAN, plan=good._replace(revision=HIGHEST))
        self.expect('INVALID', driver, Step.BEGIN, good.id, good)
        self.expect('INVALID', other, Step.PLAN, plan=good)
        self.expect('OK', other, Step.BEGIN, good.id, good)
        self.expect('OK', other, Step.DROP, good.id)
        cluster.expect_old()

    def test_order_of_steps(self):
        cluster = Cluster.with_backup(self, count=1)
        replica, = cluster.replicas
        self.assertEqual(ask(replica.client(udp=True), restore()).status, 'USE_TCP')
        for step in 0, max(Step) + 1:
            self.expect('INVALID', replica, step)
        for step in Step.PART, Step.END, Step.COMMIT:
            self.expect('UNAVAILABLE', replica, step, records=record('a'))
        plan = take_step(replica, Step.PLAN, plan=take_step(replica).draft()).plan
        self.expect('UNAVAILABLE', replica, Step.COMMIT, plan.id, receipts=[(1, bytes(24))])
        cluster.expect_old()

        plan = take_step(replica, Step.PLAN, plan=take_step(replica).draft()).plan
        self.expect('OK', replica, Step.DROP, b'x' * 16)
        for status, step, part in (
                ('INVALID', Step.PART, 1), ('OK', Step.PART, 0), ('OK', Step.PART, 0),
                ('INVALID', Step.END, 0), ('INVALID', Step.END, 2), ('OK', Step.END, 1),
                ('OK', Step.END, 1), ('INVALID', Step.PART, 1)):
            self.expect(status, replica, step, plan.id, part=part, records=record('a'))
        commit(replica, plan, [await_staging(replica, plan).receipt])
        cluster.saved = 'a\t1\n'
        cluster.expect_new()

    def test_receipts(self):
        cluster = Cluster.with_backup(self)
        driver, other, _ = cluster.replicas

        def without_ticket(receipt):
            return bytes(8) + receipt[8:]

        for last_key, edit, reason in (
                ('b', lambda a, b, c: [a, b, c], 'replica 3 has staged other data'),
                ('a', lambda a, b, c: [a, b], 'replica 3 has staged other data'),
                ('a', lambda a, b, c: [without_ticket(a), b, c], 'replica 1 .* this ticket'),
                ('a', lambda a, b, c: [a, b, without_ticket(c)], 'replica 3 .* this ticket')):
            plan, reports = stage(cluster.replicas, map(record, ('a', 'a', last_key)))
            self.expect('INVALID', other, Step.COMMIT, plan.id)
            commit(driver, plan, edit(*(report.receipt for report in reports)))
            driver.wait_for_log(f'{plan.id.hex()}: dropped: {reason}')
            for each in cluster.replicas:
                wait_until(lambda: take_step(each, Step.DROP, plan.id), each.log,
                           tolerated=ConnectionError)
            cluster.expect_old()


if __name__ == '__main__':
    main()
