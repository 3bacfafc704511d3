"""A naive model of what a power failure may leave: it keeps a copy of all names and files after every step."""

import copy
import random

NAMES = ["d/a", "d/b", "e/a", "e/b"]


class History:
    """Random steps of programs/disk_steps.py. Step t leads to names[t] and files[t]; a file is a list of cells."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.steps = [("start",)]
        self.names = [{"d/a": 0, "e/a": 1}]
        self.files = [[[1] * 4, [1] * 4] + [[] for _ in range(16)]]
        for time in range(1, self.random.randint(4, 16)):
            self.names.append(dict(self.names[-1]))
            self.files.append(copy.deepcopy(self.files[-1]))
            self.steps.append(self.step(self.names[-1], self.files[-1], time + 1))

    def __str__(self):
        return "; ".join(f"{step[0]}{step[1:]}" for step in self.steps[1:])

    def step(self, names, files, fresh):
        name = self.random.choice(NAMES + [*names][:1] * 4)
        if name not in names:
            names[name] = fresh
            return "create", name, fresh
        number, cells = names[name], files[names[name]]
        kinds = ["write", "truncate", "rename", "close", "write_synced", "sync", "sync_folder", "unlink"]
        (kind,) = self.random.choices(kinds, [9, 4, 2, 2, 1, 1, 1, 1])
        if kind.startswith("write"):
            start, count = self.random.choice([len(cells), self.random.randrange(7)]), self.random.randint(1, 4)
            cells += [0] * (start - len(cells))
            cells[start : start + count] = [fresh] * count
            return kind, number, start, count, fresh
        if kind == "truncate":
            count = self.random.choice([0, self.random.randrange(9)])
            cells[:] = (cells + [0] * count)[:count]
            return kind, number, count
        if kind == "rename":
            target = self.random.choice([other for other in NAMES if other != name])
            names[target] = names.pop(name)
            return kind, name, target
        if kind == "unlink":
            del names[name]
            return kind, name
        return kind, name[0] if kind == "sync_folder" else number

    def times(self, *prefix):
        return [time for time, step in enumerate(self.steps) if step[: len(prefix)] == prefix]

    def synced(self, number, cell):
        """When a cell was last synced."""
        writes = [t for t in self.times("write_synced", number) if 0 <= cell - self.steps[t][2] < self.steps[t][3]]
        return max([0, *self.times("sync", number), *writes])

    def values(self, number, cell, start, end=None, beyond_end=0):
        return {files[number][cell] if cell < len(files[number]) else beyond_end for files in self.files[start:end]}

    def posix_allows(self, state):
        for folder in "de":
            versions = self.names[max([0, *self.times("sync_folder", folder)]) :]
            found = {name: number for name, (number, _) in state.items() if name[0] == folder}
            if found not in [{name: names[name] for name in names if name[0] == folder} for names in versions]:
                return False
        for number, cells in state.values():
            start = max([0, *self.times("sync", number), *self.times("write_synced", number)])
            sizes = [len(files[number]) for files in self.files[start:]]
            if not min(sizes) <= len(cells) <= max(sizes):
                return False
            if any(value not in self.values(number, at, self.synced(number, at)) for at, value in enumerate(cells)):
                return False
        return len({number for number, _ in state.values()}) == len(state)

    def ext4_allows(self, state):
        """One commit, not before the last sync of anything, must explain all names and files."""
        first = max([0, *self.times("sync"), *self.times("sync_folder"), *self.times("write_synced")])
        return any(
            self.names[commit] == {name: number for name, (number, _) in state.items()}
            and all(self.ext4_allows_file(number, cells, commit) for number, cells in state.values())
            for commit in range(first, len(self.steps))
        )

    def flushes(self, number):
        """When all data of a file was written, by a sync or by auto_da_alloc."""
        emptied = False
        for time, step in enumerate(self.steps):
            before = self.names[time - 1]
            replaces = step[0] == "rename" and before[step[1]] == number and step[2] in before
            if time == 0 or replaces or step == ("sync", number) or (emptied and step == ("close", number)):
                yield time
            emptied = step == ("truncate", number, 0) or (emptied and step != ("close", number))

    def ext4_allows_file(self, number, cells, commit):
        sizes = [len(files[number]) for files in self.files]
        truncations = self.times("truncate", number)
        flushed = max(time for time in self.flushes(number) if time <= commit)
        sized = max([flushed] + [time for time in truncations if time <= commit])
        ends = [sum(self.steps[time][2:4]) for time in self.times("write_synced", number) if time > sized]
        least = max([sizes[sized], *ends])
        is_boundary = len(cells) % 2 == 0 or len(cells) in sizes[sized : commit + 1]
        if not (least <= len(cells) <= sizes[commit] and is_boundary):
            return False
        for cell, value in enumerate(cells):
            cuts = [time for time in truncations if sizes[time] <= cell]
            start = max([flushed, self.synced(number, cell)] + [time for time in cuts if time <= commit])
            end = min((time for time in cuts if time > commit), default=None)
            # Beyond the last page of the durable size, data is written before the size that covers it.
            if value not in self.values(number, cell, start, end, 0 if cell < least + least % 2 else None):
                return False
        return True
