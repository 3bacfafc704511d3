#error "AsyncRuntime needs Linux; import it under #if os(Linux). See docs/guides/installing.md of Mesh for other platforms."
