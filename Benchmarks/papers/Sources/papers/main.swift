import MeshHarness

MeshHarness.main(Viewstamped.self, Zab.self, ChangingRaft.self, FastPaxos.self, ABD.self)
