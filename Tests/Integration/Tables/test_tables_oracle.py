"""Each rule of the oracle can fail."""

import unittest

from tables_oracle import judge


def write(action, value, **fields):
    return [
        {"event": "write", "host": "n1", "action": action, "value": value, **fields},
        {"event": "committed", "host": "n1", "value": value},
    ]


def change(action, value, reached="ann", old=None):
    return write(action, value, meant="ann", reached=reached, old=old)


def audit(note=None, orders=(), hits=0, conflicts=""):
    tables = {"customers": [[1, "ann", note]], "orders": list(orders), "pages": [["home", hits]]}
    return [{"event": "audit", "host": "n1", "tables": tables, "conflicts": conflicts}]


class OracleTests(unittest.TestCase):
    def check(self, rules, events, hosts=1):
        found, _ = judge(write("customer", "ann") + events, hosts)
        self.assertEqual(" ".join(sorted({text.partition(":")[0] for text in found})), rules, found)

    def test_a_write_is_kept_replaced_or_listed(self):
        self.check("", change("note", "x") + audit("x"))
        self.check("", change("note", "x") + change("note", "y", old="x") + audit("y"))
        self.check("", change("note", "x") + change("note", "y") + audit("y", conflicts="'x'"))
        self.check("lost", change("note", "x") + change("note", "y") + audit("y"))
        autosave = change("note", "x") + change("note", "y") + change("note", "z", old="y")
        self.check("lost", autosave + audit("z"))
        self.check("", autosave + audit("z", conflicts="'x'"))
        self.check("lost", write("customer", "bob") + audit())
        self.check("lost", change("order", "o") + audit())
        self.check("resurrected", change("delete", "d") + audit())

    def test_a_write_reaches_the_row_that_it_meant(self):
        self.check("wrong-row", change("note", "x", reached="bob") + audit(conflicts="x"))
        self.check("wrong-row", audit(orders=[[1, "o", 1, "bob"]]))
        self.check("doubled", audit(orders=[[1, "o", 1, "ann"], [2, "o", 1, "ann"]]))
        copied = audit()
        copied[0]["tables"]["customers"].append([2, "ann", None])
        self.check("doubled", copied)

    def test_a_refused_write_is_not_expected(self):
        self.check("", change("order", "o")[:1] + [{"event": "refused", "host": "n1", "value": "o"}] + audit())

    def test_a_deletion_takes_the_orders_of_its_customer_and_of_no_other(self):
        def deletion(meant, orders=()):
            end = audit(orders=orders)
            end[0]["tables"]["customers"] = []
            return change("order", "o") + write("delete", "d", meant="ann", reached="ann", orders={"o": meant}) + end

        self.check("", deletion("ann"))
        self.check("wrong-row", deletion("bob"))
        self.check("resurrected wrong-row", deletion("ann", [[1, "o", 1, "ann"]]))

    def test_a_refused_write_may_precede_a_restore(self):
        names = ("backup", "refused", "restore")
        backup, refused, restore = ([{"event": name, "host": "n1", "value": "o"}] for name in names)
        self.check("", backup + change("order", "o")[:1] + refused + restore + audit())

    def test_no_order_is_an_orphan(self):
        end = audit(orders=[[5, "o", 1, "ann"]], conflicts="orders 5 refers to a row")
        end[0]["tables"]["customers"] = []
        self.check("wrong-row", change("delete", "d") + end)

    def test_increments_count_once_unless_a_restore_may_have_undone_them(self):
        backup, restore = ([{"event": name, "host": "n1"}] for name in ("backup", "restore"))
        for hits, rules in enumerate(["miscounted", "", "", "miscounted"]):
            self.check(rules, write("count", "1") + backup + write("count", "2") + restore + audit(hits=hits))

    def test_all_hosts_end_equal(self):
        self.check("disagreement", audit() + audit("x"), hosts=2)
        self.check("unfinished", audit(), hosts=2)
