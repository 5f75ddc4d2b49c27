package withdrawal

// deletingRelease deletes withdrawn data, which later releases only hide.
const deletingRelease = "0.4.0"
