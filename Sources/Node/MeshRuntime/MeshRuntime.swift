// The loops, transport and files of a node are a module of their own, because only they are optimised.

@_exported public import MeshIO
