"""A node that only sets a timer, to measure the cost of a step."""

from stepped import Line, Node, run, tell


class Empty(Node):
    def __init__(self, start: Line) -> None:
        self.timer(start)

    def timer(self, line: Line) -> None:
        tell(timer="tick", after=1)


run(Empty, shared=True)
