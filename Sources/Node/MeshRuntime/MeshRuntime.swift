// MeshIO runs a node. This module builds its kinds of data on that, with their copies and backups.

@_exported public import MeshIO
