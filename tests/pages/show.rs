//! Passes results to the browser tests.

/// Sets the root element's `data-NAME` attribute.
pub fn show(name: &str, value: impl ToString) {
    let root = web_sys::window().unwrap().document().unwrap().document_element().unwrap();
    root.set_attribute(&format!("data-{name}"), &value.to_string()).unwrap();
}
