"""The checker of the campaign with one writer must catch each error that it names."""

import unittest

from followers_campaign import judge


def audit(values, role="follower", kept=None, is_whole=True):
    contents = {"app.db": (values, is_whole)} | ({"app.db-mesh-kept-1": (kept, True)} if kept else {})
    return {"event": "audit", "contents": contents, "status": {"role": role}}


class JudgeTests(unittest.TestCase):
    def rules(self, *events, forces=False):
        found = judge([{"event": "committed", "value": "x"}, *events], 2, forces)
        return [text.split(":")[0] for text in found]

    def test_a_correct_run_holds(self):
        self.assertEqual(self.rules(audit(["x"], "writer"), audit(["x"])), [])

    def test_only_a_forced_hand_over_may_move_a_commit_into_a_copy(self):
        audits = [audit([], "writer"), audit([], kept=["x"])]
        self.assertEqual((self.rules(*audits), self.rules(*audits, forces=True)), (["lost"], []))

    def test_each_error_is_caught(self):
        writer, follower = audit(["x"], "writer"), audit(["x"])
        cases = {
            "untested": [writer],
            "diverged": [writer, audit([])],
            "roles": [writer, writer],
            "damaged": [writer, audit(["x"], is_whole=False)],
            "torn": [writer, follower, {"event": "read", "is_whole": False}],
            "refused": [writer, follower, {"event": "refused", "text": "database is locked"}],
        }
        for rule, events in cases.items():
            self.assertEqual(self.rules(*events), [rule])
