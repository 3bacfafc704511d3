// Makes the linker add the system libraries that the prebuilt modules use internally.
import Foundation
import Synchronization
