#if MUTANTS
import Foundation

/// Prints a line without buffering, even if the output is a file.
func printLine(_ text: String) { FileHandle.standardOutput.write(Data((text + "\n").utf8)) }
#endif
